package dev.sluice.lab;

import dev.sluice.scenarios.GuestKernel;
import dev.sluice.scenarios.JavaProgram;
import java.lang.reflect.Method;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.InvocationInterceptor;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;
import org.junit.jupiter.api.extension.ReflectiveInvocationContext;

/**
 * Runs the test methods of a class inside a {@link GuestKernel}, each with a {@link Lab} of its own
 * there; they may use all that any scenario does but XDP. One guest serves the class, so its tests
 * must not run side by side.
 */
final class InKernelWithIpvs
    implements BeforeEachCallback, ParameterResolver, InvocationInterceptor {
  private static final ExtensionContext.Namespace STORE =
      ExtensionContext.Namespace.create(InKernelWithIpvs.class);

  /**
   * A scenario takes some ten seconds; a machine can stall. A {@link Timeout} of the method
   * replaces it.
   */
  private static final Duration LIMIT = Duration.ofMinutes(8);

  private static final int MEGABYTES = 2048;

  /** The guest of a class, and where its files lie. */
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
  public void beforeEach(ExtensionContext context) throws InterruptedException {
    Admission.enter(context);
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
            .getParent()
            .orElseThrow()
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
