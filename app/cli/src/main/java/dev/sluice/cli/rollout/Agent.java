package dev.sluice.cli.rollout;

import dev.sluice.api.ExitCode;
import dev.sluice.api.rollout.ChangePreview;
import dev.sluice.api.rollout.Departure;
import dev.sluice.api.rollout.FileText;
import dev.sluice.api.rollout.Inspection;
import dev.sluice.api.rollout.LastRollout;
import dev.sluice.api.rollout.RunningFiles;
import dev.sluice.api.rollout.SideEffects;
import dev.sluice.api.rollout.Step;
import dev.sluice.cli.command.CommandException;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Carries out the steps of one command on one director. */
final class Agent {
  /** The exit code of the failure that says: another command is at work. */
  static final int BUSY = ExitCode.NO;

  /** That of the failure that says: no daemon runs here. */
  static final int STOPPED = 4;

  private static final int LOCK_SECONDS = 5;
  private static final int VERIFY_SECONDS = 5;

  private final Machine machine;
  private boolean ownsTrials;
  private Step.@Nullable State state;
  private @Nullable Change change;
  private @Nullable HealthGate gate;
  private List<String> brokenElsewhere = List.of();
  private @Nullable LastRollout record;
  private boolean stored;
  private String formerWarning = "";

  private record Change(Step.Offer offer, ChangePreview preview, FileComparison files) {}

  Agent(Machine machine) {
    this.machine = machine;
  }

  /** The answer to a step. */
  Object carryOut(Step step) {
    return switch (step) {
      case Step.Plain.OPEN -> open(true);
      case Step.Plain.LOOK -> open(false);
      case Step.Offer offer -> offer(offer);
      case Step.Plain.READ_KEY ->
          machine
              .read(keyFile())
              .orElseThrow(() -> CommandException.failed(keyFile() + " is gone"));
      case Step.Plain.READ_FILES -> CatchUp.read(machine, inOrder(state));
      case Step.Revise(var rollout) -> done(() -> machine.revise(rollout));
      case Step.WriteKey(FileText key) -> done(() -> writeKey(key));
      case Step.ReplaceKey(FileText key) ->
          done(() -> machine.write(FileText.of(keyFile(), key.bytes(), true)));
      case Step.AwaitPeers(List<String> addresses) -> PeerWait.await(machine, addresses);
      case Step.Begin begin -> done(() -> begin(begin));
      case Step.Inspect(String salt) -> inspect(salt);
      case Step.Tolerate(List<String> broken) -> done(() -> brokenElsewhere = broken);
      case Step.Try(int seconds) -> done(() -> beginTrial(seconds));
      case Step.CountClients(int seconds) -> new Step.Clients(machine.traffic(seconds));
      case Step.Plain.VERIFY -> verify();
      case Step.Warn(String text) -> done(() -> machine.warn(text));
      case Step.Plain.CONFIRM -> done(this::confirm);
      case Step.Plain.ABORT -> abort();
    };
  }

  /** Ends an unconfirmed trial: this command's, or that of a killed one. */
  void endTrial() {
    if (ownsTrials && isOnTrial()) {
      machine.endTrial();
    }
  }

  private Step.State open(boolean forChange) {
    // The agent of a killed command needs a moment to notice.
    Instant end = machine.now().plusSeconds(LOCK_SECONDS);
    while (!machine.lock()) {
      if (machine.now().isAfter(end)) {
        throw new CommandException(
            BUSY,
            "another 'apply --all' or 'rollback --all' is running; try again when it has ended."
                + " One that has lost its connection to this director ends within 30 s");
      }
      machine.pause();
    }
    ownsTrials = forChange;
    endTrial();
    formerWarning = machine.warning();
    Health health = machine.health();
    state =
        new Step.State(
            machine.running(),
            health.serves(),
            health.livePeers(),
            machine.last().orElse(null),
            machine.revisions());
    return state;
  }

  private Step.Offered offer(Step.Offer offer) {
    Step.State before = inOrder(state);
    ChangePreview preview = machine.offer(offer);
    var files = new FileComparison(machine, before, offer.files(), preview.strays());
    change = new Change(offer, preview, files);
    files.outdated().forEach(file -> machine.demandWritable(file.name()));
    List<String> foreign = files.foreign();
    preview.strays().stream()
        .filter(name -> !foreign.contains(name))
        .forEach(machine::demandWritable);
    machine.demandRoom(files.bytesToWrite());
    String key =
        Optional.ofNullable(preview.keyFile())
            .flatMap(machine::read)
            .map(FileText::checksum)
            .orElse(null);
    var effects =
        new SideEffects(
            foreign,
            files.tooReadable().stream().map(FileText::name).toList(),
            broken(preview.departures()));
    return new Step.Offered(
        preview, files.replaced(), files.edited(), files.unrecorded(), key, effects);
  }

  private @Nullable List<SideEffects.Broken> broken(@Nullable List<Departure> departures) {
    if (departures == null) {
      return null;
    }
    return departures.isEmpty()
        ? List.of()
        : BrokenConnections.of(departures, machine.health().services());
  }

  private Step.Inspected inspect(String salt) {
    List<String> files = inOrder(inOrder(change).preview.inspection()).compared();
    var now = new Baseline(machine.health(), List.of());
    return new Step.Inspected(Fingerprints.of(machine, files, salt), now.outages(), now.symptoms());
  }

  private String keyFile() {
    return inOrder(inOrder(change).preview.keyFile());
  }

  private void writeKey(FileText key) {
    if (machine.read(keyFile()).isEmpty()) {
      machine.write(FileText.of(keyFile(), key.bytes(), true));
    }
  }

  private void begin(Step.Begin begin) {
    record = inOrder(change).files.record(begin);
    if (gate == null) {
      storeRecord();
    }
  }

  private void storeRecord() {
    if (record != null && !stored) {
      machine.store(record);
      stored = true;
    }
  }

  private void forgetRecord() {
    if (stored) {
      machine.store(inOrder(state).last());
      stored = false;
    }
  }

  private void beginTrial(int seconds) {
    Change offered = inOrder(change);
    RunningFiles running = machine.running();
    if (!running.checksums().equals(inOrder(state).running().checksums())) {
      throw CommandException.failed("somebody has loaded another file there meanwhile");
    }
    // An older command does not know of this refusal.
    List<String> foreign = offered.files.foreign();
    if (!foreign.isEmpty()) {
      throw CommandException.failed(ForeignFiles.refusal(running, foreign));
    }
    var before = new Baseline(machine.health(), brokenElsewhere);
    machine.beginTrial(offered.offer, seconds);
    Inspection inspection = offered.preview.inspection();
    var vips =
        new VipGate(inspection == null ? List.of() : inspection.vips(), before, machine::probe);
    gate = new HealthGate(offered.preview, before, vips, machine.now());
  }

  private Step.Verdict verify() {
    Instant end = machine.now().plusSeconds(VERIFY_SECONDS);
    while (true) {
      Step.Verdict verdict = inOrder(gate).verdict(machine.health(), machine.now());
      if (!isOnTrial()) {
        throw CommandException.failed("a reload, rollback or restart there has ended the trial");
      }
      if (verdict.result() != Step.Verdict.Result.WAITING || machine.now().isAfter(end)) {
        return verdict;
      }
      machine.pause();
    }
  }

  private void confirm() {
    Change tried = inOrder(change);
    List<FileText> outdated = tried.files.outdated();
    storeRecord();
    try {
      outdated.forEach(machine::write);
    } catch (CommandException e) {
      if (tried.files.outdated().size() == outdated.size()) {
        forgetRecord();
      }
      throw e;
    }
    tried.files.tooReadable().forEach(machine::restrict);
    tried.preview.strays().forEach(machine::setAside);
    machine.reload();
  }

  private Step.Aborted abort() {
    endTrial();
    forgetRecord();
    if (!machine.warning().equals(formerWarning)) {
      machine.warn(formerWarning);
    }
    return new Step.Aborted(inOrder(change).files.rejectEditsInPlace());
  }

  private boolean isOnTrial() {
    return machine.running().trial() == RunningFiles.Trial.ROLLOUT;
  }

  private Step.Done done(Runnable action) {
    var _ = inOrder(state);
    action.run();
    return Step.Done.DONE;
  }

  private static <T> T inOrder(@Nullable T ofEarlierStep) {
    if (ofEarlierStep == null) {
      throw CommandException.failed(
          "internal error: the steps of the command arrived in the wrong order; repeat the command");
    }
    return ofEarlierStep;
  }
}
