package dev.sluice.cli.rollout;

import dev.sluice.api.Api;
import dev.sluice.api.ExitCode;
import dev.sluice.api.RuntimeDir;
import dev.sluice.api.config.Candidate;
import dev.sluice.api.config.ReloadAnswer;
import dev.sluice.api.control.ControlClient;
import dev.sluice.api.request.Request;
import dev.sluice.api.rollout.ChangePreview;
import dev.sluice.api.rollout.FileText;
import dev.sluice.api.rollout.LastRollout;
import dev.sluice.api.rollout.RunningFiles;
import dev.sluice.api.rollout.Step;
import dev.sluice.api.rollout.VipProbe;
import dev.sluice.api.status.StatusReport;
import dev.sluice.cli.command.CommandException;
import dev.sluice.cli.command.DaemonQuestion;
import dev.sluice.daemon.reload.ConfigurationPlace;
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
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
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
      var _ = DaemonQuestion.ask(runtime, daemon -> daemon.ask(new Request.Services(null, false)));
      status = DaemonQuestion.ask(runtime, new Request.Status(), StatusReport.class);
    }
    return Health.of(status);
  }

  @Override
  public ChangePreview offer(Step.Offer offer) {
    Candidate candidate = Candidate.ofRollout(offer.name());
    staged = true;
    removeOffered();
    change(
        runtime.offeredIncludes(),
        () -> {
          Path _ = Files.createDirectories(offered(main()).getParent());
          for (FileText file : offer.files().files()) {
            Path copy =
                file.name().equals(FileText.MAIN)
                    ? runtime.candidate(candidate)
                    : offered(path(file.name()));
            Path _ = Files.createDirectories(copy.getParent());
            AtomicFile.write(copy, file.bytes(), PRIVATE);
            giveToDaemon(copy);
          }
        });
    return DaemonQuestion.ask(
        runtime, new Request.Preview(candidate, offer.force()), ChangePreview.class);
  }

  private Path offered(Path file) {
    return Path.of(runtime.offeredIncludes().toString(), file.normalize().toString());
  }

  /** Removes the copies that the daemon was shown. */
  void removeOffered() {
    Path root = runtime.offeredIncludes();
    if (staged && Files.exists(root)) {
      change(
          root,
          () -> {
            boolean _ = Files.deleteIfExists(runtime.candidate(Candidate.ofRollout("")));
            try (Stream<Path> tree = Files.walk(root)) {
              for (Path path : tree.toList().reversed()) {
                Files.delete(path);
              }
            }
          });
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
    if (!answer.inForce() && !answer.result().equals("no_trial")) {
      throw CommandException.failed(String.valueOf(answer.reason()));
    }
  }

  @Override
  public Optional<FileText> read(String name) {
    return readIfPresent(name, path(name));
  }

  @Override
  public Optional<FileText> loadedCopy() {
    return readIfPresent(FileText.MAIN, runtime.runningFile());
  }

  private static Optional<FileText> readIfPresent(String name, Path file) {
    return Files.exists(file) ? Optional.of(readFile(name, file)) : Optional.empty();
  }

  static FileText readFile(String name, Path file) {
    try {
      FileError.demandRegular(file);
      return FileText.of(
          name,
          Files.readAllBytes(file),
          !Files.getPosixFilePermissions(file).contains(PosixFilePermission.OTHERS_READ));
    } catch (IOException e) {
      throw failure("read", file, e);
    }
  }

  @Override
  public void demandWritable(String name) {
    Path file = ConfigurationPlace.of(path(name).toString()).file();
    Path folder = file.resolveSibling("");
    while (!Files.exists(folder)) {
      folder = folder.resolveSibling("");
    }
    if (!Files.isWritable(folder) || (Files.exists(file) && !Files.isWritable(file))) {
      throw CommandException.failed("cannot replace " + file + ": it or its folder is read-only");
    }
  }

  @Override
  public void write(FileText file) {
    var place = ConfigurationPlace.of(path(file.name()).toString());
    Path target = place.file();
    change(
        target,
        () -> {
          if (file.name().equals(FileText.MAIN)) {
            place.put(file.bytes());
          } else if (Files.exists(target)) {
            var old = Files.readAttributes(target, PosixFileAttributes.class);
            AtomicFile.writeSynced(hidden(target), Files.readAllBytes(target), PRIVATE);
            AtomicFile.writeSynced(
                target,
                file.bytes(),
                PRIVATE,
                draft -> {
                  var view = Files.getFileAttributeView(draft, PosixFileAttributeView.class);
                  view.setOwner(old.owner());
                  view.setGroup(old.group());
                  view.setPermissions(old.permissions());
                });
          } else {
            create(target, file.bytes(), file.secret() ? PRIVATE : "rw-r--r--");
          }
        });
  }

  @Override
  public void setAside(String name) {
    Path file = path(name);
    change(file, () -> AtomicFile.renameSynced(file, hidden(file)));
  }

  @Override
  public String keepRejected(String name) {
    Path file = path(name);
    Path copy =
        file.resolveSibling(
            (name.equals(FileText.MAIN) ? "" : ".") + file.getFileName() + ".rejected");
    change(copy, () -> AtomicFile.writeSynced(copy, Files.readAllBytes(file), PRIVATE));
    return copy.toString();
  }

  private static Path hidden(Path file) {
    return file.resolveSibling("." + file.getFileName() + ".previous");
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
    keep(lastFile, last == null ? "" : Checksum.JSON.add(Api.toJson(last)));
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
            create(file, text.getBytes(StandardCharsets.UTF_8), PRIVATE);
          }
        });
  }

  private void create(Path file, byte[] bytes, String permissions) throws IOException {
    AtomicFile.createFolderOf(file);
    AtomicFile.writeSynced(file, bytes, permissions, this::giveToDaemon);
  }

  private void giveToDaemon(Path file) throws IOException {
    Path _ = Files.setOwner(file, Files.getOwner(runtime.directory()));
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
    return name.equals(FileText.MAIN) ? main() : main().resolveSibling(name);
  }

  private static void change(Path file, DiskChange change) {
    try {
      change.run();
    } catch (IOException e) {
      throw failure("write", file, e);
    }
  }

  private static CommandException failure(String verb, Path file, IOException e) {
    return CommandException.failed("cannot " + verb + " " + file + ": " + FileError.reason(e));
  }
}
