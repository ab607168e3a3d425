package dev.sluice.daemon;

import dev.sluice.api.ipvs.IpvsKey;
import dev.sluice.api.ipvs.IpvsTable;
import dev.sluice.api.status.StatusReport;
import java.io.PrintStream;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The long texts that commands print, made by the daemon while it sends them: a command then copies
 * text instead of reading a hundred thousand servers. Who starts the daemon has them.
 */
@FunctionalInterface
public interface CommandTexts {
  /**
   * The text of a command.
   *
   * @param words the command's line
   * @return null: it is none whose text the daemon makes
   */
  @Nullable Text of(List<String> words);

  /** What a command prints. */
  @FunctionalInterface
  interface Text {
    /** Writes it, as far as possible while it is made. */
    void write(Subject daemon, PrintStream out);
  }

  /** What there is to tell of. Its lists are made while they are read. */
  interface Subject {
    /**
     * The state of the daemon.
     *
     * @param name as {@link dev.sluice.api.request.Request.Status} has it
     */
    StatusReport status(@Nullable String name);

    /**
     * The services as ipvsadm has them.
     *
     * @param only null: all
     * @param templates count those that lead to each server: the whole connection table is read
     */
    IpvsTable services(@Nullable IpvsKey only, boolean templates);

    /**
     * All services in the order of ipvsadm's lists. Sorting the result of {@link #services} instead
     * would hold all servers in memory, and lead to long pauses of the garbage collector.
     */
    IpvsTable sortedServices(boolean templates);

    /** The connections as ipvsadm has them. */
    IpvsTable connections();
  }
}
