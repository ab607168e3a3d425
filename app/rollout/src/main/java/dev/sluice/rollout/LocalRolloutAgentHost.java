package dev.sluice.rollout;

import dev.sluice.api.ExitCode;
import dev.sluice.api.RuntimeDir;
import dev.sluice.api.command.CommandException;
import dev.sluice.api.command.CommandWording;
import dev.sluice.api.command.DaemonConnection;
import dev.sluice.api.config.Candidate;
import dev.sluice.api.config.ReloadAnswer;
import dev.sluice.api.config.ReloadOutcome;
import dev.sluice.api.control.ControlClient;
import dev.sluice.api.ipvs.IpvsTable;
import dev.sluice.api.request.Request;
import dev.sluice.api.rollout.ChangePreview;
import dev.sluice.api.rollout.FileText;
import dev.sluice.api.rollout.KnownRevisions;
import dev.sluice.api.rollout.LastRollout;
import dev.sluice.api.rollout.Revision;
import dev.sluice.api.rollout.Step;
import dev.sluice.api.rollout.StoredRevision;
import dev.sluice.api.rollout.VipProbe;
import dev.sluice.api.status.StatusReport;
import dev.sluice.api.status.TrafficReport;
import dev.sluice.daemon.history.ChangeNote;
import dev.sluice.daemon.history.LocalDirectorFiles;
import dev.sluice.daemon.history.StagedFiles;
import dev.sluice.daemon.reload.ReplacedFiles;
import dev.sluice.linux.Advice;
import dev.sluice.linux.process.DaemonUser;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * The real {@link RolloutAgentHost}: gives a rollout's {@link RolloutAgent} access to this
 * director's daemon and disk. It also manages the lock file {@code rollout.lock}.
 *
 * <p>The class is not thread-safe; {@link RolloutAgentProcess} serializes the calls.
 */
final class LocalRolloutAgentHost extends LocalDirectorFiles implements RolloutAgentHost {
  private static final String PRIVATE = "rw-------";

  private final List<String> launcher;
  private @Nullable FileChannel lock;
  private boolean staged;

  LocalRolloutAgentHost(RuntimeDir runtime, DaemonConnection daemon, List<String> launcher) {
    super(runtime, daemon);
    this.launcher = launcher;
  }

  @Override
  public AgentDrain startDrain(Step.Drain step) {
    return new AgentDrain(launcher, step, runtime);
  }

  @Override
  public boolean lock() {
    Path file = runtime.rolloutLock();
    if (Files.exists(runtime.directory()) && !Files.isWritable(runtime.directory())) {
      throw CommandException.failed(
          "only root may change the configuration: run the command with sudo, or add --sudo");
    }
    try {
      ControlClient.open(runtime).close();
    } catch (ControlClient.NoDaemonException e) {
      throw new CommandException(
          e.absent() ? RolloutAgent.STOPPED : ExitCode.FAILED, String.valueOf(e.getMessage()));
    }
    try {
      if (lock == null) {
        lock =
            FileChannel.open(
                file,
                Set.of(
                    StandardOpenOption.CREATE, StandardOpenOption.WRITE, LinkOption.NOFOLLOW_LINKS),
                PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString(PRIVATE)));
      }
      return lock.tryLock() != null;
    } catch (IOException e) {
      throw failure("lock", file, e);
    }
  }

  @Override
  public DirectorHealth health() {
    StatusReport status = daemon.request(new Request.Status(), StatusReport.class);
    if (!status.services().isEmpty() && status.plane().interfaces().isEmpty()) {
      // This request blocks while the data plane loads. Otherwise a failure to load would be
      // noticed too late.
      var _ = daemon.request(new Request.Services(null), IpvsTable.class);
      status = daemon.request(new Request.Status(), StatusReport.class);
    }
    return DirectorHealth.of(status);
  }

  @Override
  public ChangePreview offer(Step.Offer offer, List<String> replaced) {
    Candidate candidate = Candidate.ofRollout(offer.name());
    staged = true;
    removeOffered();
    String paths =
        replaced.stream()
            .map(name -> path(name).toAbsolutePath() + "\n")
            .collect(Collectors.joining());
    var files = new ArrayList<>(offer.files().files());
    files.add(FileText.of(ReplacedFiles.LIST, paths.getBytes(StandardCharsets.UTF_8), true));
    new StagedFiles(runtime, candidate).write(main(), files);
    return daemon.request(new Request.Preview(candidate, offer.force()), ChangePreview.class);
  }

  /** Removes the temporary copies of the new files that the daemon was given to validate. */
  void removeOffered() {
    if (staged) {
      new StagedFiles(runtime, Candidate.ofRollout("")).close();
    }
  }

  @Override
  public void beginTrial(Step.Offer offered, int seconds, CommandWording wording) {
    sendCommand(
        new Request.Apply(Candidate.ofRollout(offered.name()), seconds, offered.force()), wording);
  }

  @Override
  public List<VipProbe.Result> probe(List<VipProbe> probes) {
    return daemon.request(new Request.ProbeVips(probes), VipProbe.Results.class).results();
  }

  @Override
  public void endTrial() {
    sendCommand(new Request.Rollback(), CommandWording.PLAIN);
  }

  @Override
  public void reload(StoredRevision.Note note) {
    var _ =
        ChangeNote.during(
            runtime, note, () -> sendCommand(new Request.Reload(true), CommandWording.PLAIN));
  }

  @Override
  public StoredRevision.Target target(long revision) {
    return store.target(revision);
  }

  @Override
  public Optional<LastRollout> last() {
    return store.lastRollout();
  }

  @Override
  public String warning() {
    Path file = runtime.rolloutWarning();
    return Files.exists(file) ? new String(readFile("", file).bytes(), StandardCharsets.UTF_8) : "";
  }

  private ReloadAnswer sendCommand(Request request, CommandWording wording) {
    ReloadAnswer answer = daemon.request(request, ReloadAnswer.class);
    if (!answer.isApplied() && answer.result() != ReloadOutcome.NO_TRIAL) {
      throw CommandException.failed(
          wording.text(Advice.received(String.valueOf(answer.reason()), answer.reasonParts())));
    }
    return answer;
  }

  @Override
  public KnownRevisions revisions() {
    return daemon.request(new Request.Revise(null), KnownRevisions.class);
  }

  @Override
  public TrafficReport traffic(int seconds) {
    return daemon.request(new Request.Traffic(seconds), TrafficReport.class);
  }

  @Override
  public void revise(Revision rollout) {
    var _ = daemon.request(new Request.Revise(rollout.line()), KnownRevisions.class);
  }

  @Override
  public Step.Trust trust() {
    return new Step.Trust(
        DaemonUser.controls(runtime.state()), DaemonUser.controls(store.rolloutFile()));
  }

  @Override
  public Instant now() {
    return Instant.now();
  }

  @Override
  public void sleep() {
    LockSupport.parkNanos(Duration.ofMillis(500).toNanos());
  }
}
