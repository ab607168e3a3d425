package dev.sluice.lab;

import java.lang.reflect.Constructor;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.util.List;
import org.opentest4j.TestAbortedException;

/**
 * One test method, run by a program of its own inside the guest: {@code GuestTest CLASS METHOD}. It
 * says why the test failed or was skipped.
 */
final class GuestTest {
  static final int SKIPPED = 3;
  static final List<String> FLAGS =
      List.of(
          "-Xmx256m",
          "-XX:+UseSerialGC",
          "-XX:TieredStopAtLevel=1",
          "-XX:-UsePerfData",
          "--enable-native-access=ALL-UNNAMED",
          "-Dsluice.guest=true",
          "-Dsluice.root=" + Requirements.repository());

  private static final int LOG_LINES = 60;

  private GuestTest() {}

  public static void main(String[] arguments) throws ReflectiveOperationException {
    Await.enableThrottling();
    Class<?> type = Class.forName(arguments[0]);
    Method test = type.getDeclaredMethod(arguments[1], Lab.class);
    test.setAccessible(true);
    Constructor<?> constructor = type.getDeclaredConstructor();
    constructor.setAccessible(true);
    int status = 0;
    LoggedExceptions exceptions;
    try (Lab lab = Lab.open()) {
      exceptions = new LoggedExceptions(lab);
      LabExtension.spareCompiler(lab);
      try {
        test.invoke(constructor.newInstance(), lab);
      } catch (InvocationTargetException e) {
        if (e.getCause() instanceof TestAbortedException reason) {
          System.out.println(reason.getMessage());
          status = SKIPPED;
        } else {
          // The failure comes last, because CI keeps only the end of the output.
          System.out.println("==== logs\n" + lab.logs(LOG_LINES));
          e.getCause().printStackTrace(System.out);
          status = 1;
        }
      }
    }
    try {
      exceptions.assertNone();
    } catch (AssertionError e) {
      System.out.println(e.getMessage());
      status = 1;
    }
    System.exit(status);
  }
}
