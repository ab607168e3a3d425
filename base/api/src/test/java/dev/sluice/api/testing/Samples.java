package dev.sluice.api.testing;

import dev.sluice.api.problem.Problem;
import dev.sluice.api.status.ClientRates;
import dev.sluice.api.status.StatusReport;
import java.lang.reflect.Array;
import java.lang.reflect.RecordComponent;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Answers for tests, which a new field leaves as they are. */
public final class Samples {
  private Samples() {}

  /** A record with these first fields. The others are null, 0 or false, as from an older daemon. */
  public static <R extends Record> R of(Class<R> type, @Nullable Object... first) {
    Class<?>[] types =
        Arrays.stream(type.getRecordComponents())
            .map(RecordComponent::getType)
            .toArray(Class<?>[]::new);
    Object[] values = Arrays.copyOf(first, Math.max(first.length, types.length));
    for (int i = first.length; i < types.length; i++) {
      values[i] = Array.get(Array.newInstance(types[i], 1), 0);
    }
    try {
      return type.getConstructor(types).newInstance(values);
    } catch (ReflectiveOperationException | IllegalArgumentException e) {
      throw new IllegalArgumentException(type + " does not take " + Arrays.toString(first), e);
    }
  }

  /** The same service with these rates. */
  public static StatusReport.Service withClients(StatusReport.Service service, ClientRates rates) {
    return of(
        StatusReport.Service.class,
        Arrays.stream(StatusReport.Service.class.getRecordComponents())
            .map(field -> field.getName().equals("clients") ? rates : value(field, service))
            .toArray());
  }

  /** The same report with these problems. */
  public static StatusReport withProblems(StatusReport report, List<Problem> problems) {
    Map<String, Object> changed =
        Map.of(
            "problems", problems,
            "warnings", StatusReport.warningsOf(problems),
            "flapping", StatusReport.flappingOf(problems));
    return of(
        StatusReport.class,
        Arrays.stream(StatusReport.class.getRecordComponents())
            .map(field -> changed.getOrDefault(field.getName(), value(field, report)))
            .toArray());
  }

  private static @Nullable Object value(RecordComponent field, Record of) {
    try {
      return field.getAccessor().invoke(of);
    } catch (ReflectiveOperationException e) {
      throw new IllegalStateException(e);
    }
  }
}
