package dev.sluice.lab;

import dev.sluice.scenarios.GuestKernel;
import dev.sluice.scenarios.JavaProgram;
import java.lang.reflect.Method;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Semaphore;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.InvocationInterceptor;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;
import org.junit.jupiter.api.extension.ReflectiveInvocationContext;
import org.junit.jupiter.api.extension.TestInstanceFactoryContext;

/**
 * Runs the test methods of a class inside a {@link GuestKernel}, each with a {@link Lab} of its own
 * there; they may use all that any scenario does but XDP. One guest serves all classes, one test at
 * a time.
 */
final class InKernelWithIpvs extends Admission implements ParameterResolver, InvocationInterceptor {
  private static final ExtensionContext.Namespace STORE =
      ExtensionContext.Namespace.create(InKernelWithIpvs.class);

  /**
   * A scenario takes some ten seconds; a machine can stall. A {@link Timeout} of the method
   * replaces it.
   */
  private static final Duration LIMIT = Duration.ofMinutes(8);

  private static final int MEGABYTES = 2048;

  private static final Semaphore CONSOLE = new Semaphore(1, true);

  /** The guest, and the lab that has its files. */
  private static final class Guest implements AutoCloseable {
    private final Lab lab = Lab.open();
    private @Nullable GuestKernel kernel;

    /** The running one; the one before may have been ended by a test that did not end. */
    GuestKernel kernel() {
      GuestKernel running = kernel;
      if (running == null || !running.alive()) {
        running = GuestKernel.start(lab.folder("guest"), Requirements.repository(), MEGABYTES);
        kernel = running;
      }
      return running;
    }

    @Override
    public void close() {
      if (kernel != null) {
        kernel.close();
      }
      lab.close();
    }
  }

  @Override
  public void preConstructTestInstance(
      TestInstanceFactoryContext factory, ExtensionContext scenario) throws InterruptedException {
    // First the guest, so that a test that waits for it keeps no other scenario out.
    hold(CONSOLE, 1, scenario);
    super.preConstructTestInstance(factory, scenario);
  }

  @Override
  public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
    return parameter.getParameter().getType() == Lab.class;
  }

  /** The lab is made where the test runs. */
  @Override
  public @Nullable Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
    return null;
  }

  @Override
  public void interceptTestMethod(
      Invocation<@Nullable Void> invocation,
      ReflectiveInvocationContext<Method> test,
      ExtensionContext context) {
    invocation.skip();
    Requirements.root();
    var _ = Requirements.launcher();
    GuestKernel.missingPrerequisite().ifPresent(reason -> Assumptions.abort("needs " + reason));
    Guest guest =
        context
            .getRoot()
            .getStore(STORE)
            .computeIfAbsent(Guest.class, _ -> new Guest(), Guest.class);
    List<String> command =
        JavaProgram.command(
            GuestTest.class,
            GuestTest.FLAGS,
            List.of(test.getTargetClass().getName(), test.getExecutable().getName()));
    Timeout own = test.getExecutable().getAnnotation(Timeout.class);
    Duration limit = own == null ? LIMIT : Duration.of(own.value(), own.unit().toChronoUnit());
    ExternalCommand.Result result = guest.kernel().run(command, limit);
    switch (result.status()) {
      case 0 -> {}
      case GuestTest.SKIPPED -> Assumptions.abort(result.out().strip());
      default -> throw new AssertionError("inside the kernel with IPVS:\n" + result.out());
    }
  }
}
