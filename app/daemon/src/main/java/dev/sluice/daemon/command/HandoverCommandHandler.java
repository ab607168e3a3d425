package dev.sluice.daemon.command;

import dev.sluice.api.Answer;
import dev.sluice.api.Failure;
import dev.sluice.api.RuntimeDir;
import dev.sluice.api.maintenance.DirectorAnswer;
import dev.sluice.api.maintenance.DirectorOrder;
import dev.sluice.api.maintenance.MoveResult;
import dev.sluice.api.maintenance.RestartDrain;
import dev.sluice.api.maintenance.SwitchoverAnswer;
import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Subject;
import dev.sluice.daemon.loop.CoreThread;
import dev.sluice.daemon.loop.DirectorLoop;
import dev.sluice.daemon.vrrp.StrandedConnectionResetter;
import dev.sluice.director.event.JournalEvent;
import dev.sluice.director.port.DirectorInput;
import dev.sluice.director.port.HandoverCommand;
import dev.sluice.linux.FileError;
import dev.sluice.linux.state.StateFile;
import dev.sluice.linux.state.StateFileChecksum;
import dev.sluice.sync.SiteDrainCommands;
import dev.sluice.vrrp.VrrpEvent;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Passes an operator's handover commands, which move VIPs between hosts, to the director (the
 * component that makes the daemon's decisions), and waits for the outcome. The commands are {@code
 * switchover}, {@code drain director}, {@code drain site} and their reverse. This class also stores
 * the resulting drains, so that a restarted daemon does not take back the addresses that an
 * operator has moved away.
 *
 * <p>A VRRP instance that was moved away is on <em>standby</em>: it does not preempt. A <em>host
 * drain</em> ({@code sluice drain machine}) is a {@code drain director} that also survives a
 * reboot.
 *
 * <p>{@link #execute} blocks the client's thread. The director's outcomes and store requests, and
 * {@link #tick}, arrive on the core thread, which leaves the writing of the drains to a background
 * thread.
 */
public final class HandoverCommandHandler {
  /** How long a command waits for its state file to be written. */
  private static final long STORE_TIMEOUT_MILLIS = 1_000;

  /**
   * The seconds between two attempts to resume an interrupted host drain. Each attempt queries the
   * peers.
   */
  private static final int RESUME_INTERVAL_TICKS = 10;

  private final DirectorLoop director;
  private final Consumer<JournalEvent> journal;
  private final Executor disk = StateFile.thread("storing the director's drain");

  /**
   * Stores since when {@code drain director} applies to the announced addresses, which are the VIPs
   * that are advertised to routers through BIRD or FRR.
   */
  private final StateFile drainFile;

  private final SiteDrainFile siteDrains;
  private final StandbyInstanceFile switchovers;
  private final HostDrainStore hostDrain;
  private final Path restartDrainFile;

  /**
   * The former masters that take their addresses back by themselves after {@code drain director
   * --until-restart}, or null if no such drain remains.
   */
  private volatile @Nullable Set<String> returningInstances;

  private volatile boolean directorDrained;
  private int interruptedTicks;
  private final AtomicLong commandIds = new AtomicLong();

  /** The commands that wait for the director's outcome, by command ID. */
  private final Map<Long, CompletableFuture<HandoverCommand.Outcome>> pendingCommands =
      new ConcurrentHashMap<>();

  private volatile CompletableFuture<Void> standbyWrite = CompletableFuture.completedFuture(null);

  /**
   * Loads the instances that are on standby. If none are recorded, as after a reboot, those of a
   * host drain apply. Backups that were drained only until this restart leave standby. The other
   * files are read by {@link #restore}.
   */
  public HandoverCommandHandler(
      DirectorLoop director, RuntimeDir runtime, Consumer<JournalEvent> journal) {
    this.director = director;
    this.journal = journal;
    this.drainFile =
        StateFile.runtime(
            runtime.drained(), "drain commands", "rw-r--r--", StateFileChecksum.NONE, disk);
    this.siteDrains =
        new SiteDrainFile(runtime.siteCommandsFile(), runtime.legacySiteCommandsFile());
    this.switchovers = new StandbyInstanceFile(runtime.standbyFile());
    this.hostDrain = new HostDrainStore(runtime.machineDrain(), disk);
    writeStandby(
        switchovers.instances().isEmpty() ? hostDrain.instances() : switchovers.instances());
    this.restartDrainFile = runtime.untilRestart();
    RestartDrain.load(restartDrainFile)
        .ifPresent(drain -> {
          returningInstances = drain.masters();
          Map<String, Instant> remaining = new HashMap<>(switchovers.instances());
          remaining.keySet().removeAll(drain.backups());
          writeStandby(remaining);
        });
  }

  /**
   * Returns the drains and switchovers that the previous daemon stored, as an input for the
   * director.
   */
  public DirectorInput.Restored restore() {
    Instant since =
        drainFile
            .load(text -> Instant.parse(text.strip()))
            .orElseGet(hostDrain::announcedDrainedSince);
    hostDrain.onAnnouncedDrainChanged(since);
    directorDrained = since != null;
    return new DirectorInput.Restored(
        since, siteDrains.load(), switchovers.instances(), returningInstances);
  }

  /** Returns the instances that are on standby, each with the time at which its standby began. */
  public Map<String, Instant> switchovers() {
    return switchovers.instances();
  }

  /**
   * Sends a command to the director, and blocks until it has finished and its result is stored.
   * Must not be called on the core thread.
   */
  public Answer execute(HandoverCommand command, StrandedConnectionResetter stranded) {
    long commandId = commandIds.incrementAndGet();
    var outcome = new CompletableFuture<HandoverCommand.Outcome>();
    pendingCommands.put(commandId, outcome);
    try {
      HandoverCommand.Outcome result =
          StrandedConnectionReporter.runAndReport(
              command,
              stranded,
              () -> {
                director.post(new DirectorInput.CommandReceived(commandId, command));
                return CoreThread.await(outcome, CoreThread.CHANGE_TIMEOUT_MILLIS);
              });
      if (replacesRestartDrain(command, result)) {
        clearRestartDrain();
      }
      if (command instanceof HandoverCommand.Switchover switchover
          && switchover.request().back()
          && result instanceof HandoverCommand.Switched(SwitchoverAnswer response)
          && response.result().tookEffect()) {
        hostDrain.end();
      }
      standbyWrite
          .copy()
          .completeOnTimeout(null, STORE_TIMEOUT_MILLIS, TimeUnit.MILLISECONDS)
          .join();
      return switch (result) {
        case HandoverCommand.Failed(Failure failure) -> Answer.of(failure);
        case HandoverCommand.Switched(SwitchoverAnswer response) -> Answer.of(response);
        case HandoverCommand.Drained(DirectorAnswer response) ->
            Answer.of(withStorageWarning(response, updateHostDrain(command, response)));
      };
    } finally {
      pendingCommands.remove(commandId);
    }
  }

  /**
   * Begins the host drain if a {@code drain director} command asks to survive a reboot, and ends it
   * on an undrain. Returns the file that stores the command's result.
   */
  private StateFile updateHostDrain(HandoverCommand command, DirectorAnswer response) {
    if (!(command instanceof HandoverCommand.DrainDirector(DirectorOrder drain))) {
      return siteDrains.file();
    }
    boolean drainActive =
        response.result() == MoveResult.DONE || response.result() == MoveResult.BEGUN;
    if (drain.back() && !drain.dryRun() && (tookEffect(response) || switchovers().isEmpty())) {
      hostDrain.end();
      hostDrain.file().await(STORE_TIMEOUT_MILLIS);
    } else if (!drain.back() && drainActive && drain.survivesReboot() != null) {
      hostDrain.begin(switchovers());
      return hostDrain.file();
    }
    return drainFile;
  }

  /**
   * Returns whether a command has taken effect that supersedes an earlier {@code drain director
   * --until-restart}.
   */
  private static boolean replacesRestartDrain(
      HandoverCommand command, HandoverCommand.Outcome outcome) {
    return switch (outcome) {
      case HandoverCommand.Failed _ -> false;
      case HandoverCommand.Switched(SwitchoverAnswer response) ->
          response.result() == MoveResult.DONE;
      case HandoverCommand.Drained(DirectorAnswer response) ->
          command instanceof HandoverCommand.DrainDirector && tookEffect(response);
    };
  }

  private static boolean tookEffect(DirectorAnswer response) {
    return response.result().tookEffect();
  }

  private void clearRestartDrain() {
    returningInstances = null;
    try {
      Files.deleteIfExists(restartDrainFile);
    } catch (IOException e) {
      String text =
          "a restart would end this director's drain: cannot remove "
              + restartDrainFile
              + ": "
              + FileError.reason(e);
      journal.accept(new JournalEvent.Vrrp(new VrrpEvent.Warning("", text)));
    }
  }

  /**
   * Waits for the state file to be written. If the write fails, adds a note to the response that
   * the next daemon would not know about the command.
   */
  private static DirectorAnswer withStorageWarning(DirectorAnswer response, StateFile file) {
    if (!tookEffect(response)) {
      return response;
    }
    String note = file.awaitOrExplain(STORE_TIMEOUT_MILLIS);
    return new DirectorAnswer(
        response.result(),
        response.moves(),
        response.reason(),
        response.connections(),
        response.announced(),
        note);
  }

  /** Passes the director's outcome to the client that waits for this command, if there is one. */
  public void onOutcome(long commandId, HandoverCommand.Outcome outcome) {
    CompletableFuture<HandoverCommand.Outcome> client = pendingCommands.get(commandId);
    if (client != null) {
      client.complete(outcome);
    }
  }

  /**
   * Stores the time at which {@code drain director} began for the announced addresses. Null means
   * that the drain has ended.
   */
  public void storeDrain(@Nullable Instant since) {
    directorDrained = since != null;
    hostDrain.onAnnouncedDrainChanged(since);
    drainFile.save(since == null ? null : since + "\n");
  }

  /** Stores the drain and undrain commands for sites. */
  public void storeSiteCommands(SiteDrainCommands commands) {
    siteDrains.store(commands);
  }

  /** Stores the instances that are on standby, in the background. */
  public void storeSwitchovers(Map<String, Instant> since) {
    standbyWrite = CompletableFuture.runAsync(() -> writeStandby(since), disk);
  }

  private void writeStandby(Map<String, Instant> since) {
    hostDrain.onStandbyChanged(since);
    try {
      switchovers.store(since);
    } catch (IOException e) {
      String text =
          "after a restart this router would forget that it is drained: " + FileError.reason(e);
      journal.accept(new JournalEvent.Vrrp(new VrrpEvent.Warning("", text)));
    }
  }

  /**
   * Clears a finished {@code --until-restart} drain, resumes an interrupted host drain, and retries
   * failed writes. Called once a second.
   */
  public void tick() {
    Set<String> names = returningInstances;
    if (names != null && !directorDrained && Collections.disjoint(names, switchovers().keySet())) {
      clearRestartDrain();
    }
    resumeHostDrain();
    if (switchovers.isOutdated() && standbyWrite.isDone()) {
      standbyWrite = CompletableFuture.runAsync(switchovers::retry, disk);
    }
    drainFile.tick();
    hostDrain.file().tick();
    siteDrains.file().tick();
  }

  /**
   * Drains this director again if it became master during a host drain, for example because a slow
   * switch port hid the master's adverts after a boot. The director refuses the command until
   * another director can serve the clients, so it is repeated periodically. Nobody waits for the
   * outcome.
   */
  private void resumeHostDrain() {
    if (hostDrain.isInterrupted()
        && pendingCommands.isEmpty()
        && ++interruptedTicks % RESUME_INTERVAL_TICKS == 0) {
      var command = DirectorOrder.drain("'sluice drain machine'");
      director.post(
          new DirectorInput.CommandReceived(
              commandIds.incrementAndGet(), new HandoverCommand.DrainDirector(command)));
    }
  }

  /** Returns a problem for each state file that cannot be written. */
  public List<Problem> problems() {
    return Stream.of(siteDrains.file(), drainFile, hostDrain.file())
        .flatMap(file ->
            ProblemCode.STATE_NOT_STORED.ofEach(Subject.Kind.FILE, file.warnings()).stream())
        .toList();
  }
}
