package dev.sluice.plane.xdp;

import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.parallel.Execution;
import org.junit.jupiter.api.parallel.ExecutionMode;
import org.junit.jupiter.api.parallel.ResourceLock;

/**
 * Tests that want the same {@link LoadedPrograms} at the same time would each load their own. So
 * they run one after the other, in three lanes side by side. A class that names no lane is in that
 * of {@link Rig#options}.
 */
public final class Lane {
  private Lane() {}

  /** Borrows programs with the real clock: by {@link ForwardPlane} or {@link RunningPlane}. */
  @Retention(RetentionPolicy.RUNTIME)
  @Target(ElementType.TYPE)
  @Execution(ExecutionMode.CONCURRENT)
  @ResourceLock("programs on devices")
  public @interface OnDevices {}

  /** Takes long, and needs no programs of the other lanes. */
  @Retention(RetentionPolicy.RUNTIME)
  @Target(ElementType.TYPE)
  @Execution(ExecutionMode.CONCURRENT)
  @ResourceLock("other programs")
  public @interface Apart {}
}
