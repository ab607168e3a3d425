package dev.sluice.hooks.notify;

import dev.sluice.config.model.global.GlobalDefs;
import dev.sluice.config.model.global.GlobalDefs.Fifo;
import dev.sluice.config.model.script.ScriptUser;
import dev.sluice.director.event.JournalEvent;
import dev.sluice.hooks.script.ScriptRunner;
import dev.sluice.linux.FileError;
import dev.sluice.linux.SyscallException;
import java.io.IOException;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** The configured pipes: {@code notify_fifo}, {@code vrrp_notify_fifo}, {@code lvs_notify_fifo}. */
final class Fifos implements AutoCloseable {
  private final ScriptRunner runner;
  private final ScheduledExecutorService timers;
  private final Consumer<JournalEvent> journal;
  private final Map<Which, PipeWriter> open = new EnumMap<>(Which.class);
  private final PipeReaderWatch listening = new PipeReaderWatch();
  private final Newcomer newcomer;

  /** Called when a new reader of a pipe must get all states. */
  interface Newcomer {
    /**
     * Requests the states, which come by {@link Fifos#tell}.
     *
     * @param vrrp whether the pipe is about instances and groups
     * @param lvs whether it is about services
     * @param first whether nobody has read it before: all earlier lines are still in it
     */
    void came(String pipe, boolean vrrp, boolean lvs, boolean first);
  }

  private enum Which {
    ALL,
    VRRP,
    LVS
  }

  Fifos(
      ScriptRunner runner,
      ScheduledExecutorService timers,
      Consumer<JournalEvent> journal,
      Newcomer newcomer) {
    this.newcomer = newcomer;
    this.runner = runner;
    this.timers = timers;
    this.journal = journal;
  }

  /** Applies the configured pipes; unchanged ones are not touched. */
  synchronized void apply(GlobalDefs.Fifos desired, @Nullable ScriptUser standard) {
    one(Which.ALL, desired.all(), standard);
    one(Which.VRRP, desired.vrrp(), standard);
    one(Which.LVS, desired.lvs(), standard);
  }

  private void one(Which which, Fifo desired, @Nullable ScriptUser standard) {
    PipeWriter before = open.get(which);
    if (before != null && before.config().equals(desired)) {
      return;
    }
    if (before != null) {
      open.remove(which);
      listening.remove(before);
      before.close();
    }
    if (desired.path() == null) {
      return;
    }
    try {
      PipeWriter writer =
          PipeWriter.open(
              desired,
              standard,
              runner,
              timers,
              journal,
              (at, first) ->
                  newcomer.came(
                      at.path().toString(), which != Which.LVS, which != Which.VRRP, first));
      open.put(which, writer);
      listening.add(writer);
    } catch (SyscallException e) {
      journal.accept(
          new JournalEvent.NotifyFailed(
              "a new reader of "
                  + desired.path()
                  + " does not get the current states: "
                  + e.getMessage()));
    } catch (IOException e) {
      journal.accept(
          new JournalEvent.NotifyFailed(
              "the pipe " + desired.path() + " cannot be used: " + FileError.reason(e)));
    }
  }

  /** Writes a notice's line to the pipes that want it. */
  synchronized void write(Notification notice) {
    write(Which.ALL, notice);
    write(
        switch (notice.pipes()) {
          case VRRP -> Which.VRRP;
          case LVS -> Which.LVS;
        },
        notice);
  }

  private void write(Which which, Notification notice) {
    PipeWriter writer = open.get(which);
    if (writer != null) {
      writer.write(notice.object(), notice.line());
    }
  }

  /**
   * Writes the present states to one pipe.
   *
   * @param missing only for objects that had no line yet
   */
  synchronized void tell(String pipe, List<Notification> states, boolean missing) {
    for (PipeWriter writer : open.values()) {
      if (writer.path().toString().equals(pipe)) {
        states.forEach(state -> writer.tell(state.object(), state.line(), missing));
        return;
      }
    }
  }

  @Override
  public synchronized void close() {
    listening.close();
    open.values().forEach(PipeWriter::close);
    open.clear();
  }
}
