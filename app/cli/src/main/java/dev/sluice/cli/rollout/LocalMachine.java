package dev.sluice.cli.rollout;

import dev.sluice.api.Api;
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
import dev.sluice.api.rollout.VipProbe;
import dev.sluice.api.status.StatusReport;
import dev.sluice.api.status.TrafficReport;
import dev.sluice.cli.command.CommandException;
import dev.sluice.cli.command.DaemonQuestion;
import dev.sluice.linux.FileError;
import dev.sluice.linux.state.AtomicFile;
import dev.sluice.linux.state.Checksum;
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
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/** The daemon and the disk of this director. */
final class LocalMachine implements Machine {
  private static final String PRIVATE = "rw-------";

  private final RuntimeDir runtime;
  private final Path lastFile;
  private @Nullable FileChannel lock;
  private @Nullable Path main;
  private boolean staged;

  LocalMachine(RuntimeDir runtime) {
    this.runtime = runtime;
    this.lastFile = runtime.state().resolve("rollout.json");
  }

  private interface DiskChange {
    void run() throws IOException;
  }

  private interface DiskQuestion<T> {
    T ask() throws IOException;
  }

  @Override
  public boolean lock() {
    Path file = runtime.directory().resolve("rollout.lock");
    if (Files.exists(runtime.directory()) && !Files.isWritable(runtime.directory())) {
      throw CommandException.failed(
          "only root may change the configuration: log in as root, or add --sudo");
    }
    try {
      ControlClient.open(runtime).close();
    } catch (ControlClient.NoDaemonException e) {
      throw new CommandException(
          e.absent() ? Agent.STOPPED : ExitCode.FAILED, String.valueOf(e.getMessage()));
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
    return DaemonQuestion.ask(runtime, new Request.ListFiles(), RunningFiles.class);
  }

  @Override
  public Health health() {
    StatusReport status = DaemonQuestion.ask(runtime, new Request.Status(), StatusReport.class);
    if (!status.services().isEmpty() && status.plane().interfaces().isEmpty()) {
      // This one waits for a plane that is loading, whose failure would come too late otherwise.
      var _ = DaemonQuestion.ask(runtime, daemon -> daemon.ask(new Request.Services(null)));
      status = DaemonQuestion.ask(runtime, new Request.Status(), StatusReport.class);
    }
    return Health.of(status);
  }

  @Override
  public ChangePreview offer(Step.Offer offer) {
    Candidate candidate = Candidate.ofRollout(offer.name());
    staged = true;
    removeOffered();
    new OfferedIncludes(runtime, candidate).write(main(), offer.files().files());
    return DaemonQuestion.ask(
        runtime, new Request.Preview(candidate, offer.force()), ChangePreview.class);
  }

  /** Removes the copies that the daemon was shown. */
  void removeOffered() {
    if (staged) {
      new OfferedIncludes(runtime, Candidate.ofRollout("")).close();
    }
  }

  @Override
  public void beginTrial(Step.Offer offered, int seconds) {
    order(new Request.Apply(Candidate.ofRollout(offered.name()), seconds, offered.force()));
  }

  @Override
  public List<VipProbe.Result> probe(List<VipProbe> probes) {
    return DaemonQuestion.ask(runtime, new Request.ProbeVips(probes), VipProbe.Results.class)
        .results();
  }

  @Override
  public void endTrial() {
    order(new Request.Rollback());
  }

  @Override
  public void reload() {
    order(new Request.Reload(true));
  }

  private void order(Request request) {
    ReloadAnswer answer = DaemonQuestion.ask(runtime, request, ReloadAnswer.class);
    if (!answer.inForce() && answer.result() != ReloadOutcome.NO_TRIAL) {
      throw CommandException.failed(String.valueOf(answer.reason()));
    }
  }

  @Override
  public Optional<FileText> read(String name) {
    Path file = path(name);
    return Files.exists(file)
        ? Optional.of(readFile(name, file, main().resolveSibling("")))
        : Optional.empty();
  }

  /** The copy is private, so the mode of the file that it came from stands for its readers. */
  @Override
  public Optional<FileText> loadedCopy() {
    Readers readers = read(FileText.MAIN).map(FileText::readers).orElse(Readers.OWNER);
    return readIfPresent(FileText.MAIN, runtime.runningFile())
        .map(copy -> FileText.of(FileText.MAIN, copy.bytes(), readers));
  }

  private static Optional<FileText> readIfPresent(String name, Path file) {
    return Files.exists(file) ? Optional.of(readFile(name, file)) : Optional.empty();
  }

  static FileText readFile(String name, Path file) {
    return readFile(name, file, file);
  }

  /** A private folder below {@code top} makes its files private: folders do not travel. */
  static FileText readFile(String name, Path file, Path top) {
    return onDisk(
        "read",
        file,
        () -> {
          FileError.demandRegular(file);
          return FileText.of(name, Files.readAllBytes(file), Readers.of(file, top));
        });
  }

  @Override
  public void demandWritable(String name) {
    change(path(name), () -> files().demandWritable(name));
  }

  @Override
  public void demandRoom(long bytes) {
    change(lastFile, () -> files().demandRoom(bytes));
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
  public void restrict(FileText like) {
    change(path(like.name()), () -> files().restrict(like));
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

  private InstalledFiles files() {
    return new InstalledFiles(
        main(), runtime, () -> last().map(last -> last.after().files()).orElse(List.of()));
  }

  @Override
  public Optional<LastRollout> last() {
    try {
      return Optional.of(
              Api.from(LastRollout.class, Checksum.JSON.verify(Files.readString(lastFile))))
          .filter(last -> last.number() > 0);
    } catch (IOException | RuntimeException _) {
      return Optional.empty(); // Like a replaced director, it relies on what the others remember.
    }
  }

  @Override
  public void store(@Nullable LastRollout last) {
    change(lastFile, files()::startList);
    keep(lastFile, last == null ? "" : Checksum.JSON.add(Api.toJson(last)));
  }

  @Override
  public @Nullable KnownRevisions revisions() {
    return askIfKnown(new Request.Revise(null), KnownRevisions.class).orElse(null);
  }

  @Override
  public @Nullable TrafficReport traffic(int seconds) {
    return askIfKnown(new Request.Traffic(seconds), TrafficReport.class).orElse(null);
  }

  /** Empty: the daemon is older than this request. */
  private <T> Optional<T> askIfKnown(Request request, Class<T> answer) {
    return DaemonQuestion.<Optional<T>>ask(
        runtime,
        daemon -> {
          try {
            return Optional.of(daemon.ask(request, answer));
          } catch (ControlClient.RefusedException e) {
            if (!e.unknown()) {
              throw e;
            }
            return Optional.empty();
          }
        });
  }

  @Override
  public void revise(Revision rollout) {
    var _ = DaemonQuestion.ask(runtime, new Request.Revise(rollout.line()), KnownRevisions.class);
  }

  @Override
  public String warning() {
    return readIfPresent("", runtime.rolloutWarning())
        .map(file -> new String(file.bytes(), StandardCharsets.UTF_8))
        .orElse("");
  }

  @Override
  public void warn(String text) {
    keep(runtime.rolloutWarning(), text);
  }

  private void keep(Path file, String text) {
    change(
        file,
        () -> {
          if (text.isEmpty()) {
            boolean _ = AtomicFile.deleteSynced(file);
          } else {
            InstalledFiles.create(runtime, file, text.getBytes(StandardCharsets.UTF_8), PRIVATE);
          }
        });
  }

  @Override
  public Instant now() {
    return Instant.now();
  }

  @Override
  public void pause() {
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

  private static <T> T onDisk(String verb, Path file, DiskQuestion<T> question) {
    try {
      return question.ask();
    } catch (IOException e) {
      throw failure(verb, file, e);
    }
  }

  private static CommandException failure(String verb, Path file, IOException e) {
    return CommandException.failed("cannot " + verb + " " + file + ": " + FileError.reason(e));
  }
}
