package dev.sluice.plane.ipvs;

import dev.sluice.lab.Lab;
import dev.sluice.lab.LabHost;
import dev.sluice.linux.NetworkNamespace;
import dev.sluice.linux.TemporarySysctls;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.lang.reflect.Constructor;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Method;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.opentest4j.TestAbortedException;

/**
 * {@code GuestTests CLASS}, inside the guest: runs each test on a thread in a fresh network
 * namespace, and prints its name and outcome.
 */
final class GuestTests {
  static final String MARK = "@test ";
  static final String PASSED = "passed";
  static final String SKIPPED = "skipped: ";

  private static final ThreadLocal<LabHost> HOST = new ThreadLocal<>();

  private GuestTests() {}

  /** The machine on which the calling test runs. */
  static LabHost host() {
    return Objects.requireNonNull(HOST.get(), "not inside the guest");
  }

  public static void main(String[] arguments) throws Exception {
    Class<?> tests = Class.forName(arguments[0]);
    Constructor<?> constructor = tests.getDeclaredConstructor();
    constructor.setAccessible(true);
    for (Class<?> type = tests; type != null; type = type.getSuperclass()) {
      for (Method test : type.getDeclaredMethods()) {
        if (test.isAnnotationPresent(Test.class)) {
          // Between two marks, for the log comes on the same console.
          System.out.println(MARK + test.getName() + " " + run(constructor, test) + "\n" + MARK);
        }
      }
    }
  }

  private static String run(Constructor<?> constructor, Method test) throws Exception {
    test.setAccessible(true);
    try (Lab lab = Lab.open()) {
      LabHost host = lab.host("director");
      return NetworkNamespace.in(
          host.namespaceFile(),
          () -> {
            HOST.set(host);
            try {
              test.invoke(constructor.newInstance());
              return PASSED;
            } finally {
              TemporarySysctls.revertAll(); // the next namespace may get this one's number
            }
          });
    } catch (InvocationTargetException e) {
      if (e.getCause() instanceof TestAbortedException reason) {
        return SKIPPED + reason.getMessage();
      }
      var trace = new StringWriter();
      Objects.requireNonNullElse(e.getCause(), e).printStackTrace(new PrintWriter(trace));
      return trace.toString();
    }
  }
}
