package dev.sluice.lab;

import java.util.Set;
import java.util.concurrent.Semaphore;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.TestInstanceFactoryContext;
import org.junit.jupiter.api.extension.TestInstancePreConstructCallback;

/**
 * Lets a scenario begin when its weight fits beside those that run. The weight follows from the
 * scenario's tags. The machine's speed and load play no part, so the limit is the same in every
 * run.
 *
 * <p>The wait comes before JUnit creates the test's instance, so it does not count as the test's
 * time. A class with one instance for all its cases is admitted once.
 */
@SuppressWarnings("exports") // a test class in an exported package: nobody sees it
public class Admission implements TestInstancePreConstructCallback {
  /** Stands for two processors. */
  private static final int CAPACITY = 8;

  /** A guest kernel keeps one processor busy. */
  private static final int WITH_GUEST = 4;

  /** The kernel's verifier triples the CPU time of a daemon's start. */
  private static final int WITH_EBPF = 2;

  private static final int OTHER = 1;

  /** Fair, so that light scenarios do not keep a heavy one waiting. */
  private static final Semaphore FREE = new Semaphore(CAPACITY, true);

  /** Called by JUnit. */
  public Admission() {}

  @Override
  public final ExtensionContextScope getTestInstantiationExtensionContextScope(
      ExtensionContext root) {
    return ExtensionContextScope.TEST_METHOD;
  }

  @Override
  public void preConstructTestInstance(
      TestInstanceFactoryContext factory, ExtensionContext scenario) throws InterruptedException {
    Await.enableThrottling();
    Set<String> tags = scenario.getTags();
    hold(
        FREE,
        tags.contains("ipvs") ? WITH_GUEST : tags.contains("xdp") ? WITH_EBPF : OTHER,
        scenario);
  }

  /** Takes permits until JUnit closes the scenario's context. */
  static void hold(Semaphore semaphore, int permits, ExtensionContext scenario)
      throws InterruptedException {
    semaphore.acquire(permits);
    AutoCloseable release = () -> semaphore.release(permits);
    scenario.getStore(ExtensionContext.Namespace.create(Admission.class)).put(semaphore, release);
  }
}
