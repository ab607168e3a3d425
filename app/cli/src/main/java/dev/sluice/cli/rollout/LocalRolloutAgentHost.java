package dev.sluice.cli.rollout;

import dev.sluice.api.ExitCode;
import dev.sluice.api.RuntimeDir;
import dev.sluice.api.config.Candidate;
import dev.sluice.api.config.ReloadAnswer;
import dev.sluice.api.config.ReloadOutcome;
import dev.sluice.api.control.ControlClient;
import dev.sluice.api.request.Request;
import dev.sluice.api.rollout.ChangePreview;
import dev.sluice.api.rollout.FileText;
import dev.sluice.api.rollout.KnownRevisions;
import dev.sluice.api.rollout.LastRollout;
import dev.sluice.api.rollout.Readers;
import dev.sluice.api.rollout.Revision;
import dev.sluice.api.rollout.RunningFiles;
import dev.sluice.api.rollout.Step;
import dev.sluice.api.rollout.StoredRevision;
import dev.sluice.api.rollout.SuppliedFile;
import dev.sluice.api.rollout.VipProbe;
import dev.sluice.api.status.StatusReport;
import dev.sluice.api.status.TrafficReport;
import dev.sluice.cli.command.CommandException;
import dev.sluice.cli.command.CommandWording;
import dev.sluice.cli.command.DaemonClient;
import dev.sluice.cli.command.ProcessCommandLine;
import dev.sluice.daemon.reload.AcceptedConfigStore;
import dev.sluice.daemon.reload.ReplacedFiles;
import dev.sluice.linux.Advice;
import dev.sluice.linux.FileError;
import dev.sluice.linux.UnixAccounts;
import dev.sluice.linux.process.DaemonUser;
import dev.sluice.linux.state.AtomicFile;
import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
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
 * director's daemon and disk. It reaches the daemon over the control socket, and writes
 * configuration files through {@link RolloutFileInstaller}. It also manages the lock file {@code
 * rollout.lock}. Earlier files come from the {@link AcceptedConfigStore}.
 *
 * <p>The class is not thread-safe; {@link RolloutAgentProcess} serializes the calls.
 */
final class LocalRolloutAgentHost implements RolloutAgentHost {
  private static final String PRIVATE = "rw-------";

  private final RuntimeDir runtime;
  private final AcceptedConfigStore store;
  private @Nullable FileChannel lock;
  private @Nullable Path main;
  private boolean staged;

  LocalRolloutAgentHost(RuntimeDir runtime) {
    this.runtime = runtime;
    this.store = new AcceptedConfigStore(runtime);
  }

  @Override
  public AgentDrain startDrain(Step.Drain step) {
    return new AgentDrain(ProcessCommandLine.withoutArguments(), step, runtime);
  }

  private interface DiskChange {
    void run() throws IOException;
  }

  private interface DiskOperation<T> {
    T run() throws IOException;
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
  public RunningFiles running() {
    return DaemonClient.request(runtime, new Request.ListFiles(), RunningFiles.class);
  }

  @Override
  public DirectorHealth health() {
    StatusReport status = DaemonClient.request(runtime, new Request.Status(), StatusReport.class);
    if (!status.services().isEmpty() && status.plane().interfaces().isEmpty()) {
      // This request blocks while the data plane loads. Otherwise a failure to load would be
      // noticed too late.
      var _ = DaemonClient.request(runtime, daemon -> daemon.send(new Request.Services(null)));
      status = DaemonClient.request(runtime, new Request.Status(), StatusReport.class);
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
    new CandidateIncludes(runtime, candidate).write(main(), files);
    return DaemonClient.request(
        runtime, new Request.Preview(candidate, offer.force()), ChangePreview.class);
  }

  /** Removes the temporary copies of the new files that the daemon was given to validate. */
  void removeOffered() {
    if (staged) {
      new CandidateIncludes(runtime, Candidate.ofRollout("")).close();
    }
  }

  @Override
  public void beginTrial(Step.Offer offered, int seconds, CommandWording wording) {
    sendCommand(
        new Request.Apply(Candidate.ofRollout(offered.name()), seconds, offered.force()), wording);
  }

  @Override
  public List<VipProbe.Result> probe(List<VipProbe> probes) {
    return DaemonClient.request(runtime, new Request.ProbeVips(probes), VipProbe.Results.class)
        .results();
  }

  @Override
  public void endTrial() {
    sendCommand(new Request.Rollback(), CommandWording.PLAIN);
  }

  @Override
  public void reload() {
    sendCommand(new Request.Reload(true), CommandWording.PLAIN);
  }

  private void sendCommand(Request request, CommandWording wording) {
    ReloadAnswer answer = DaemonClient.request(runtime, request, ReloadAnswer.class);
    if (!answer.isApplied() && answer.result() != ReloadOutcome.NO_TRIAL) {
      throw CommandException.failed(
          wording.text(Advice.received(String.valueOf(answer.reason()), answer.reasonParts())));
    }
  }

  @Override
  public Optional<FileText> read(String name) {
    Path file = path(name);
    return Files.exists(file)
        ? Optional.of(readFile(name, file, main().resolveSibling("")))
        : Optional.empty();
  }

  /**
   * Returns the copy with the permissions of the main file, because the copy itself is always
   * private.
   */
  @Override
  public Optional<FileText> loadedCopy() {
    Readers readers = read(FileText.MAIN).map(FileText::readers).orElse(Readers.OWNER);
    return store.activeMainFile().map(copy -> FileText.of(FileText.MAIN, copy.bytes(), readers));
  }

  @Override
  public List<StoredRevision> history() {
    return store.historyIfCurrent();
  }

  private static Optional<FileText> readIfPresent(String name, Path file) {
    return Files.exists(file) ? Optional.of(readFile(name, file)) : Optional.empty();
  }

  static FileText readFile(String name, Path file) {
    return readFile(name, file, file);
  }

  /**
   * Reads a file with its permissions. A private folder below {@code top} makes the file private,
   * because the permissions of folders are not copied.
   */
  static FileText readFile(String name, Path file, Path top) {
    return onDisk(
        "read",
        file,
        () -> {
          FileError.requireRegularFile(file);
          return FileText.of(name, Files.readAllBytes(file), Readers.of(file, top));
        });
  }

  @Override
  public SuppliedFile readReferenced(String name) {
    return onDisk(
        "read",
        path(name),
        () -> {
          Path _ = files().referencedPath(name);
          return SuppliedFiles.read(main().toAbsolutePath().resolveSibling(""), name);
        });
  }

  @Override
  public Runnable writeReferenced(SuppliedFile file) {
    String name = file.text().name();
    SuppliedFiles.Undo undo =
        onDisk(
            "write",
            path(name),
            () ->
                SuppliedFiles.write(
                    files().referencedPath(name), file, Files.getOwner(runtime.directory())));
    return () -> change(path(name), undo::run);
  }

  @Override
  public void settleReferenced(String name, boolean keepPrevious) {
    change(path(name), () -> SuppliedFiles.settle(path(name), keepPrevious));
  }

  @Override
  public void recoverReferenced(String name) {
    change(path(name), () -> SuppliedFiles.recover(path(name)));
  }

  @Override
  public Optional<SuppliedFile> readPrevious(String name) {
    return onDisk("read", path(name), () -> SuppliedFiles.readPrevious(path(name), name));
  }

  @Override
  public void requireWritable(String name) {
    change(path(name), () -> files().requireWritable(name));
  }

  @Override
  public void requireFreeSpace(long bytes) {
    change(store.rolloutFile(), () -> files().requireFreeSpace(bytes));
  }

  @Override
  public void write(FileText file) {
    change(path(file.name()), () -> files().write(file, true));
  }

  @Override
  public void restore(FileText file) {
    change(path(file.name()), () -> files().write(file, false));
  }

  @Override
  public void restrict(FileText source) {
    change(path(source.name()), () -> files().restrict(source));
  }

  @Override
  public boolean mayRemove(String name) {
    return onDisk("read", path(name), () -> files().mayRemove(name));
  }

  @Override
  public void setAside(String name) {
    change(path(name), () -> files().setAside(name));
  }

  @Override
  public void discard(String name) {
    boolean _ = onDisk("remove", path(name), () -> AtomicFile.deleteSynced(path(name)));
  }

  @Override
  public String keepRejected(String name) {
    return onDisk("copy", path(name), () -> files().keepRejected(name)).toString();
  }

  private RolloutFileInstaller files() {
    return new RolloutFileInstaller(
        main(), runtime, () -> last().map(last -> last.after().files()).orElse(List.of()));
  }

  @Override
  public Optional<LastRollout> last() {
    return store.lastRollout();
  }

  @Override
  public void store(@Nullable LastRollout last) {
    change(store.rolloutFile(), files()::startList);
    change(store.rolloutFile(), () -> store.storeRollout(last));
  }

  @Override
  public KnownRevisions revisions() {
    return DaemonClient.request(runtime, new Request.Revise(null), KnownRevisions.class);
  }

  @Override
  public TrafficReport traffic(int seconds) {
    return DaemonClient.request(runtime, new Request.Traffic(seconds), TrafficReport.class);
  }

  @Override
  public void revise(Revision rollout) {
    var _ = DaemonClient.request(runtime, new Request.Revise(rollout.line()), KnownRevisions.class);
  }

  @Override
  public String warning() {
    return readIfPresent("", runtime.rolloutWarning())
        .map(file -> new String(file.bytes(), StandardCharsets.UTF_8))
        .orElse("");
  }

  @Override
  public void warn(String text) {
    writeOrDelete(runtime.rolloutWarning(), text);
  }

  private void writeOrDelete(Path file, String text) {
    change(
        file,
        () -> {
          if (text.isEmpty()) {
            boolean _ = AtomicFile.deleteSynced(file);
          } else {
            RolloutFileInstaller.create(
                runtime, file, text.getBytes(StandardCharsets.UTF_8), PRIVATE);
          }
        });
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

  private Path main() {
    if (main == null) {
      main = Path.of(running().configFile());
    }
    return main;
  }

  private Path path(String name) {
    return files().path(name);
  }

  private static void change(Path file, DiskChange change) {
    try {
      change.run();
    } catch (IOException e) {
      throw failure("write", file, e);
    }
  }

  private static <T> T onDisk(String action, Path file, DiskOperation<T> operation) {
    try {
      return operation.run();
    } catch (IOException e) {
      throw failure(action, file, e);
    }
  }

  private static CommandException failure(String action, Path file, IOException e) {
    boolean needsRoot = e instanceof AccessDeniedException && UnixAccounts.effectiveUid() != 0;
    return CommandException.failed(
        "cannot "
            + action
            + " "
            + file
            + ": "
            + FileError.reason(e)
            + (!needsRoot
                ? ""
                : DaemonUser.controls(file)
                    ? RolloutFileInstaller.chownAdvice(file)
                    : "; run the command with sudo"));
  }
}
