package dev.sluice.rollout;

import dev.sluice.api.ExitCode;
import dev.sluice.api.command.CommandException;
import dev.sluice.api.command.CommandWording;
import dev.sluice.api.rollout.ChangePreview;
import dev.sluice.api.rollout.Departure;
import dev.sluice.api.rollout.FileText;
import dev.sluice.api.rollout.Inspection;
import dev.sluice.api.rollout.LastRollout;
import dev.sluice.api.rollout.RunningFiles;
import dev.sluice.api.rollout.SideEffects;
import dev.sluice.api.rollout.Step;
import dev.sluice.api.rollout.StoredRevision;
import dev.sluice.api.rollout.SuppliedFile;
import dev.sluice.daemon.history.CopiedFiles;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The director's side of a cluster-wide configuration change ({@code sluice apply --all} or {@code
 * rollback --all}). The coordinating {@link RolloutCoordinator} sends {@link Step}s, and the agent
 * executes them against the local daemon and disk, through {@link RolloutAgentHost}.
 *
 * <p>The main steps come in this order:
 *
 * <ol>
 *   <li>{@code OPEN} takes the director's rollout lock and reports its state.
 *   <li>{@code Offer} lets the daemon validate the new files, and compares them with those on disk.
 *   <li>{@code Try} activates the files on trial: they serve clients, but are not installed, and
 *       the daemon reverts them after a timeout.
 *   <li>{@code VERIFY} reports whether the trial is healthy, as {@link TrialHealthGate} decides.
 *   <li>{@code CONFIRM} installs the files, or {@code ABORT} ends the trial.
 * </ol>
 *
 * <p>An agent serves one command and is not thread-safe. {@link RolloutAgentProcess} serializes the
 * calls.
 */
public final class RolloutAgent {
  /** The exit code of a failure that means that another rollout holds the lock. */
  public static final int BUSY = ExitCode.NO;

  /** The exit code of a failure that means that no daemon runs on this director. */
  static final int STOPPED = 4;

  private static final int LOCK_TIMEOUT_SECONDS = 5;
  private static final int VERIFY_SECONDS = 5;

  private final RolloutAgentHost host;

  /**
   * Whether the session was opened for a change, so that this agent may end a rollout's trial. It
   * is false in a read-only session.
   */
  private boolean ownsTrials;

  private Step.@Nullable State state;
  private @Nullable Change change;
  private @Nullable TrialHealthGate gate;
  private @Nullable AgentDrain drain;

  /** The faults that other directors already had, which must not fail this director's trial. */
  private List<String> faultsOnOtherDirectors = List.of();

  /**
   * The record from which this change can be rolled back, or null before the step {@code Begin}.
   */
  private @Nullable LastRollout record;

  private boolean recordStored;

  /**
   * The stored warning about an unfinished rollout as it was when the session began. An abort
   * restores it.
   */
  private String previousWarning = "";

  private final CopiedFiles copies;

  private record Change(Step.Offer offer, ChangePreview preview, RolloutFileComparison files) {}

  RolloutAgent(RolloutAgentHost host) {
    this.host = host;
    this.copies = new CopiedFiles(host);
  }

  /** Executes a step and returns its response. */
  Object execute(Step step) {
    return switch (step) {
      case Step.Plain.OPEN -> open(true);
      case Step.Plain.LOOK -> open(false);
      case Step.Offer offer -> offer(offer);
      case Step.Plain.READ_KEY ->
          host.read(keyFile()).orElseThrow(() -> CommandException.failed(keyFile() + " is gone"));
      case Step.Plain.READ_FILES -> CatchUpPlan.read(host, requireEarlierStep(state));
      case Step.Plain.READ_HISTORY -> new StoredRevision.History(host.history());
      case Step.ReadReferenced(String name) -> host.readReferenced(name);
      case Step.ReadRevision(long number) -> host.target(number);
      case Step.Supply(List<SuppliedFile> files) -> {
        copies.supply(files, requireEarlierStep(change).preview);
        yield offerAgain();
      }
      case Step.Plain.RESTORE_COPIES ->
          restoreCopies(
              requireEarlierStep(requireEarlierStep(state).last()).copies().stream()
                  .map(StoredRevision.Copy::of)
                  .toList(),
              false);
      case Step.UndoCopies(var undone) -> restoreCopies(undone, true);
      case Step.Revise(var rollout) -> runStep(() -> host.revise(rollout));
      case Step.WriteKey(FileText key) -> runStep(() -> writeKey(key));
      case Step.ReplaceKey(FileText key) ->
          runStep(() -> host.write(FileText.of(keyFile(), key.bytes(), true)));
      case Step.AwaitPeers(List<String> addresses) -> PeerSyncWaiter.await(host, addresses);
      case Step.Begin begin -> runStep(() -> begin(begin));
      case Step.Inspect(String salt) -> inspect(salt);
      case Step.Tolerate(List<String> broken) -> runStep(() -> faultsOnOtherDirectors = broken);
      case Step.Try(int seconds, boolean sudo) ->
          runStep(() -> beginTrial(seconds, new CommandWording(sudo, "")));
      case Step.CountClients(int seconds) -> new Step.Clients(host.traffic(seconds));
      case Step.Plain.VERIFY -> verify();
      case Step.Warn(String text) -> runStep(() -> host.warn(text));
      case Step.Plain.CONFIRM -> runStep(this::confirm);
      case Step.Plain.ABORT -> abort();
      case Step.Drain command -> {
        drain = host.startDrain(command);
        yield drain.poll();
      }
      case Step.Plain.AWAIT_DRAIN -> requireEarlierStep(drain).poll();
    };
  }

  /** Ends a drain's command, whose operator has gone. */
  void interruptDrain() {
    if (drain != null) {
      drain.interrupt();
    }
  }

  /** Ends an unconfirmed trial, whether this command or a killed command started it. */
  void endTrial() {
    copies.takeBack(() -> {
      if (ownsTrials && isOnTrial()) {
        host.endTrial();
      }
    });
  }

  private Inspection inspection() {
    return requireEarlierStep(change).preview.inspection();
  }

  private Step.Restored restoreCopies(List<StoredRevision.Copy> undone, boolean undoable) {
    List<String> notes =
        copies.restore(
            undone,
            requireEarlierStep(change).preview,
            requireEarlierStep(state).running(),
            undoable);
    return new Step.Restored(offerAgain(), notes, copies.keepsSome());
  }

  private Step.Offered offerAgain() {
    Change offered = requireEarlierStep(change);
    return copies.withAddedFiles(offered.preview, () -> offer(offered.offer));
  }

  private Step.State open(boolean forChange) {
    // The agent of a killed command needs a moment to notice that and to release the lock.
    Instant deadline = host.now().plusSeconds(LOCK_TIMEOUT_SECONDS);
    while (!host.lock()) {
      if (host.now().isAfter(deadline)) {
        throw new CommandException(
            BUSY,
            "another 'apply --all' or 'rollback --all' is running; try again when it has ended."
                + " One that has lost its connection to this director ends within 30 s");
      }
      host.sleep();
    }
    ownsTrials = forChange;
    endTrial();
    previousWarning = host.warning();
    DirectorHealth health = host.health();
    state =
        new Step.State(
            host.running(),
            health.serves(),
            health.livePeers(),
            host.last().orElse(null),
            host.revisions(),
            host.trust());
    return state;
  }

  private Step.Offered offer(Step.Offer offer) {
    Step.State before = requireEarlierStep(state);
    ChangePreview preview = host.offer(offer, copies.replacedNames());
    if (ownsTrials && change == null) {
      preview.references().forEach(file -> host.recoverReferenced(file.name()));
    }
    var files = new RolloutFileComparison(host, before, offer.files(), preview.strays());
    change = new Change(offer, preview, files);
    files.outdated().forEach(file -> host.requireWritable(file.name()));
    List<String> foreign = files.foreign();
    preview.strays().stream()
        .filter(name -> !foreign.contains(name))
        .forEach(host::requireWritable);
    host.requireFreeSpace(files.bytesToWrite());
    String key =
        Optional.ofNullable(preview.keyFile())
            .flatMap(host::read)
            .map(FileText::checksum)
            .orElse(null);
    var effects =
        new SideEffects(
            foreign,
            files.withLoosePermissions().stream().map(FileText::name).toList(),
            countBrokenConnections(preview.departures()),
            copies.names());
    return new Step.Offered(
        preview, files.replaced(), files.editedOnDisk(), files.editedAndLoaded(), key, effects);
  }

  private List<SideEffects.Broken> countBrokenConnections(List<Departure> departures) {
    return departures.isEmpty()
        ? List.of()
        : BrokenConnectionCounter.of(departures, host.health().services());
  }

  private Step.Inspected inspect(String salt) {
    Inspection inspection = inspection();
    var baseline = new HealthBaseline(host.health(), List.of());
    return new Step.Inspected(
        SaltedFileDigests.of(this::readAfterChange, inspection.compared(), salt),
        baseline.outages(),
        baseline.symptoms(),
        SaltedFileDigests.ofVrrpKeys(this::readAfterChange, inspection.vrrpKeys(), salt));
  }

  private Optional<FileText> readAfterChange(String path) {
    return copies
        .files()
        .map(SuppliedFile::text)
        .filter(text -> requireEarlierStep(state).running().path(text.name()).equals(path))
        .findFirst()
        .or(() -> host.read(path));
  }

  private String keyFile() {
    return requireEarlierStep(requireEarlierStep(change).preview.keyFile());
  }

  private void writeKey(FileText key) {
    if (host.read(keyFile()).isEmpty()) {
      host.write(FileText.of(keyFile(), key.bytes(), true));
    }
  }

  private void begin(Step.Begin begin) {
    record = requireEarlierStep(change).files.record(begin, copies.record());
    if (gate == null) {
      storeRecord();
      dropUnneededVersions();
    }
  }

  /** Deletes what only a rollback of the earlier record needed, which may be private keys. */
  private void dropUnneededVersions() {
    LastRollout earlier = requireEarlierStep(state).last();
    if (earlier != null && record != null) {
      List<String> kept = record.copies().stream().map(LastRollout.Copy::name).toList();
      earlier.copies().stream()
          .filter(copy -> copy.before() != null && !kept.contains(copy.name()))
          .forEach(copy -> host.settleReferenced(copy.name(), false));
    }
  }

  private void storeRecord() {
    if (record != null && !recordStored) {
      host.store(record);
      recordStored = true;
    }
  }

  private void restorePreviousRecord() {
    if (recordStored) {
      host.store(requireEarlierStep(state).last());
      recordStored = false;
    }
  }

  private void beginTrial(int seconds, CommandWording wording) {
    Change offered = requireEarlierStep(change);
    RunningFiles running = host.running();
    if (!running.checksums().equals(requireEarlierStep(state).running().checksums())) {
      throw CommandException.failed("somebody has loaded another file there meanwhile");
    }
    // The coordinator refuses this earlier, but such a file must survive whoever sends the steps.
    List<String> foreign = offered.files.foreign();
    if (!foreign.isEmpty()) {
      throw CommandException.failed(ForeignIncludeCheck.refusal(running, foreign));
    }
    var before = new HealthBaseline(host.health(), faultsOnOtherDirectors);
    copies.write();
    if (!copies.names().isEmpty() && !copies.restores() && !offered.offer.force()) {
      requireUsableCopies(offered);
    }
    host.beginTrial(offered.offer, seconds, wording);
    var vips = new VipAcceptanceGate(offered.preview.inspection().vips(), before, host::probe);
    gate = new TrialHealthGate(offered.preview, before, vips, host.now(), wording);
  }

  /** The daemon can find the faults of a file that is in use only when the file is in place. */
  private void requireUsableCopies(Change offered) {
    List<String> faults =
        host.offer(offered.offer, copies.replacedNames()).inspection().faults().stream()
            .filter(fault -> fault.missing() && !fault.known())
            .map(Inspection.Fault::text)
            .toList();
    if (!faults.isEmpty()) {
      throw CommandException.failed(String.join("; ", faults));
    }
  }

  private Step.Verdict verify() {
    Instant deadline = host.now().plusSeconds(VERIFY_SECONDS);
    while (true) {
      Step.Verdict verdict = requireEarlierStep(gate).poll(host.health(), host.now());
      if (!isOnTrial()) {
        throw CommandException.failed("a reload, rollback or restart there has ended the trial");
      }
      if (verdict.result() != Step.Verdict.Result.WAITING || host.now().isAfter(deadline)) {
        return verdict;
      }
      host.sleep();
    }
  }

  /**
   * Installs the files, moves aside the included files that are no longer part of the configuration
   * ({@code strays}), and reloads the daemon, which ends the trial.
   */
  private void confirm() {
    Change tried = requireEarlierStep(change);
    List<FileText> outdated = tried.files.outdated();
    storeRecord();
    try {
      tried.files.unacceptedOnDisk().forEach(host::keepEdit);
      outdated.forEach(host::write);
    } catch (CommandException e) {
      // If no file was written, the previous rollback record still describes the disk. Otherwise
      // the installed files may need the copied ones.
      if (tried.files.outdated().size() == outdated.size()) {
        restorePreviousRecord();
      } else {
        copies.confirm();
      }
      throw e;
    }
    copies.confirm();
    tried.files.withLoosePermissions().forEach(host::restrict);
    tried.preview.strays().forEach(host::setAside);
    host.reload(
        new StoredRevision.Note(
            Objects.requireNonNullElse(tried.offer.author(), ""),
            tried.files.names(),
            copies.history(tried.preview)));
    copies.removeObsolete();
    dropUnneededVersions();
  }

  private Step.Aborted abort() {
    endTrial();
    restorePreviousRecord();
    if (!host.warning().equals(previousWarning)) {
      host.warn(previousWarning);
    }
    return new Step.Aborted(requireEarlierStep(change).files.revertEditsInPlace());
  }

  private boolean isOnTrial() {
    return host.running().trial() == RunningFiles.Trial.ROLLOUT;
  }

  private Step.Done runStep(Runnable action) {
    var _ = requireEarlierStep(state);
    action.run();
    return Step.Done.DONE;
  }

  private static <T> T requireEarlierStep(@Nullable T ofEarlierStep) {
    if (ofEarlierStep == null) {
      throw CommandException.failed(
          "internal error: the steps of the command arrived in the wrong order; repeat the command");
    }
    return ofEarlierStep;
  }
}
