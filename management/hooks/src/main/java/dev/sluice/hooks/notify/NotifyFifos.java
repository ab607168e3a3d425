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

/**
 * Manages the named pipes {@code notify_fifo}, {@code vrrp_notify_fifo} and {@code
 * lvs_notify_fifo}. It opens a {@link NotifyPipeWriter} for each configured pipe, and routes each
 * notification to the pipes that carry its kind. {@link Notifier} owns it. The methods are
 * synchronized, because reloads and events arrive on different threads.
 */
final class NotifyFifos implements AutoCloseable {
  private final ScriptRunner runner;
  private final ScheduledExecutorService timers;
  private final Consumer<JournalEvent> journal;
  private final Map<Kind, NotifyPipeWriter> writers = new EnumMap<>(Kind.class);
  private final PipeReaderWatch readerWatch = new PipeReaderWatch();
  private final NewReaderListener newReaderListener;

  /** Called when a new reader of a pipe must get all states. */
  interface NewReaderListener {
    /**
     * Requests the current states, which arrive later through {@link NotifyFifos#writeStates}.
     *
     * @param vrrp whether the pipe carries VRRP instances and sync groups
     * @param lvs whether the pipe carries services
     * @param first whether this is the first reader, so that all earlier lines are still in the
     *     pipe
     */
    void onNewReader(String pipe, boolean vrrp, boolean lvs, boolean first);
  }

  private enum Kind {
    ALL,
    VRRP,
    LVS
  }

  NotifyFifos(
      ScriptRunner runner,
      ScheduledExecutorService timers,
      Consumer<JournalEvent> journal,
      NewReaderListener newReaderListener) {
    this.newReaderListener = newReaderListener;
    this.runner = runner;
    this.timers = timers;
    this.journal = journal;
  }

  /** Opens and closes pipes to match the configuration. Unchanged pipes stay open. */
  synchronized void apply(GlobalDefs.Fifos desired, @Nullable ScriptUser defaultUser) {
    applyPipe(Kind.ALL, desired.all(), defaultUser);
    applyPipe(Kind.VRRP, desired.vrrp(), defaultUser);
    applyPipe(Kind.LVS, desired.lvs(), defaultUser);
  }

  private void applyPipe(Kind kind, Fifo desired, @Nullable ScriptUser defaultUser) {
    NotifyPipeWriter before = writers.get(kind);
    if (before != null && before.config().equals(desired)) {
      return;
    }
    if (before != null) {
      writers.remove(kind);
      readerWatch.remove(before);
      before.close();
    }
    if (desired.path() == null) {
      return;
    }
    try {
      NotifyPipeWriter writer =
          NotifyPipeWriter.open(
              desired,
              defaultUser,
              runner,
              timers,
              journal,
              (at, first) ->
                  newReaderListener.onNewReader(
                      at.path().toString(), kind != Kind.LVS, kind != Kind.VRRP, first));
      writers.put(kind, writer);
      readerWatch.add(writer);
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

  /** Writes a notification's line to the general pipe, and to the VRRP or LVS pipe. */
  synchronized void write(Notification notice) {
    write(Kind.ALL, notice);
    write(
        switch (notice.pipes()) {
          case VRRP -> Kind.VRRP;
          case LVS -> Kind.LVS;
        },
        notice);
  }

  private void write(Kind kind, Notification notice) {
    NotifyPipeWriter writer = writers.get(kind);
    if (writer != null) {
      writer.write(notice.object(), notice.line());
    }
  }

  /**
   * Writes the current states to one pipe.
   *
   * @param onlyMissing whether to skip objects about which the pipe has already had a line
   */
  synchronized void writeStates(String pipe, List<Notification> states, boolean onlyMissing) {
    for (NotifyPipeWriter writer : writers.values()) {
      if (writer.path().toString().equals(pipe)) {
        states.forEach(state -> writer.writeState(state.object(), state.line(), onlyMissing));
        return;
      }
    }
  }

  @Override
  public synchronized void close() {
    readerWatch.close();
    writers.values().forEach(NotifyPipeWriter::close);
    writers.clear();
  }
}
