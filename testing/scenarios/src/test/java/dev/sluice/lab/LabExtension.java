package dev.sluice.lab;

import org.junit.jupiter.api.extension.AfterAllCallback;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.LifecycleMethodExecutionExceptionHandler;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;
import org.junit.jupiter.api.extension.TestExecutionExceptionHandler;
import org.junit.jupiter.api.parallel.Isolated;
import org.opentest4j.TestAbortedException;

/**
 * Gives each test its own {@link Lab}, takes it down afterwards, and shows the logs of its
 * processes when it failed. A test also fails if a process has logged an exception.
 *
 * <p>The cases of a class share one lab, and run one after the other, if the class has {@code
 * TestInstance(PER_CLASS)} and takes the lab in a {@code BeforeAll} method.
 */
@SuppressWarnings("exports") // a test class in an exported package: nobody sees it
public final class LabExtension extends Admission
    implements ParameterResolver,
        AfterEachCallback,
        AfterAllCallback,
        LifecycleMethodExecutionExceptionHandler,
        TestExecutionExceptionHandler {
  private static final ExtensionContext.Namespace STORE =
      ExtensionContext.Namespace.create(LabExtension.class);
  private static final int LOG_LINES = 60;

  /** Called by JUnit. */
  public LabExtension() {}

  @Override
  public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
    return parameter.getParameter().getType() == Lab.class;
  }

  @Override
  public Lab resolveParameter(ParameterContext parameter, ExtensionContext context) {
    Requirements.root();
    Lab lab = Lab.open();
    lab.commandRunner(InProcessVerbs::run);
    if (!context.getRequiredTestClass().isAnnotationPresent(Isolated.class)) {
      lab.enableFairShare();
      spareCompiler(lab);
    }
    context.getStore(STORE).put("lab", lab);
    context.getStore(STORE).put("exceptions", new LoggedExceptions(lab));
    return lab;
  }

  /**
   * A scenario's daemons end before the optimizing compiler pays. One with its own value of the
   * variable has the shipped flags.
   */
  static void spareCompiler(Lab lab) {
    lab.environment("SLUICE_JAVA_OPTS", "-XX:TieredStopAtLevel=1");
  }

  @Override
  public void handleTestExecutionException(ExtensionContext context, Throwable problem)
      throws Throwable {
    Lab lab = context.getStore(STORE).get("lab", Lab.class);
    if (lab != null && !(problem instanceof TestAbortedException)) {
      System.err.println("==== logs of " + context.getDisplayName() + "\n" + lab.logs(LOG_LINES));
    }
    throw problem;
  }

  @Override
  public void handleBeforeAllMethodExecutionException(ExtensionContext context, Throwable problem)
      throws Throwable {
    handleTestExecutionException(context, problem);
  }

  @Override
  public void afterEach(ExtensionContext context) {
    closeLab(context);
  }

  @Override
  public void afterAll(ExtensionContext context) {
    closeLab(context);
  }

  /** A store removes only its own values, so the end of a case leaves the lab of its class. */
  private static void closeLab(ExtensionContext context) {
    Lab lab = context.getStore(STORE).remove("lab", Lab.class);
    if (lab != null) {
      lab.close();
      context.getStore(STORE).remove("exceptions", LoggedExceptions.class).assertNone();
    }
  }
}
