package dev.sluice.vrrp.driver;

import static org.assertj.core.api.Assertions.assertThat;

import dev.sluice.config.model.vrrp.VrrpInstance;
import dev.sluice.linux.testing.TestNet;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Assumptions;

/**
 * The traces of a director that was MASTER and was killed: its file and its addresses. No process
 * is needed for that.
 */
final class KilledDriver implements AutoCloseable {
  private static final Path MEMORY = Path.of("/dev/shm");
  private static final long DEADLINE_NANOS = 20_000_000_000L;

  final Path file;
  private final Path folder;
  private final String namespace;
  private final LastAdvertFile adverts;

  KilledDriver(String namespace) {
    Assumptions.assumeTrue(Files.isWritable(MEMORY), "needs /dev/shm");
    this.namespace = namespace;
    try {
      folder = Files.createTempDirectory(MEMORY, "sluice-test");
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    file = folder.resolve("adverts");
    adverts = open(file);
  }

  private LastAdvertFile open(Path of) {
    return TestNet.in(namespace, () -> LastAdvertFile.open(of));
  }

  /** It spoke for this instance a moment ago, and is waited for so long. */
  KilledDriver spoke(String configuration, int priority, Duration down) {
    return spoke(configuration, priority, down, 0);
  }

  /** Leaves an advert's note in the file; {@code wire}: {@link InstanceWireState#resumeState}. */
  KilledDriver spoke(String configuration, int priority, Duration down, long wire) {
    VrrpInstance config = config(configuration);
    adverts.recordAdvert(adverts.allocateSlot(adverts.key(config)), priority, down.toNanos(), wire);
    config
        .held()
        .addresses()
        .forEach(va ->
            TestNet.ip(
                "-n",
                namespace,
                "address",
                "add",
                va.address().getHostAddress() + "/" + va.prefixLength(),
                "dev",
                "eth0"));
    awaitLast(configuration, true);
    return this;
  }

  /** Waits until the file says that an instance is MASTER, or not: a thread writes it. */
  void awaitLast(String configuration, boolean master) {
    long end = System.nanoTime() + DEADLINE_NANOS;
    while ((last(configuration) != null) != master) {
      assertThat(System.nanoTime() - end).as("nanoseconds beyond the deadline").isNegative();
      LockSupport.parkNanos(5_000_000);
    }
  }

  /** The file's note about an instance; null: it is not MASTER. */
  LastAdvertFile.@Nullable Entry last(String configuration) {
    try {
      // A copy: closing it removes the file.
      Path copy = Files.copy(file, folder.resolve("copy"));
      try (LastAdvertFile read = open(copy)) {
        return read.lastAdvert(read.allocateSlot(read.key(config(configuration))));
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private VrrpInstance config(String configuration) {
    return TestNet.in(namespace, () -> TestRouter.desired(configuration)).instances().getFirst();
  }

  @Override
  public void close() {
    adverts.close();
    try {
      Files.deleteIfExists(file);
      Files.delete(folder);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
