package dev.sluice.lvs;

import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.linux.Diagnosis;
import java.util.List;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * What an operator should know of a plane, although it forwards everything.
 *
 * @param key tells warnings of one kind apart
 * @param entries the part of the table that it is about; they are listed after the fact
 */
public record PlaneWarning(Kind kind, String key, Diagnosis diagnosis, List<Entry> entries) {
  private static final int MOST_LISTED = 5;

  /** The type of a warning. */
  public enum Kind {
    /** The key is the sysctl. */
    SETTING_REFUSED,
    /** The key is the file. */
    STATE_NOT_STORED,
    /** The key is empty. */
    FOREIGN_ENTRIES,
    /** Of servers behind a SYN proxy; the key is empty. */
    NO_TIMESTAMPS
  }

  /** A service, or one server of it. */
  public record Entry(VirtualServer.Key service, ServiceTable.@Nullable RealKey server) {}

  public PlaneWarning {
    entries = List.copyOf(entries);
  }

  /** One that is about no part of the table. */
  public PlaneWarning(Kind kind, String key, Diagnosis diagnosis) {
    this(kind, key, diagnosis, List.of());
  }

  /** The diagnosis with the first entries, whose services get these labels. */
  public Diagnosis describe(Function<VirtualServer.Key, String> label) {
    if (entries.isEmpty()) {
      return diagnosis;
    }
    String listed =
        entries.stream()
            .limit(MOST_LISTED)
            .map(e -> label.apply(e.service) + (e.server == null ? "" : " -> " + e.server))
            .collect(Collectors.joining(", "));
    int more = entries.size() - MOST_LISTED;
    return new Diagnosis(
        diagnosis.fact() + ": " + listed + (more > 0 ? " and " + more + " more" : ""),
        diagnosis.remedy());
  }

  @Override
  public String toString() {
    return describe(VirtualServer.Key::toString).sentence();
  }
}
