package dev.sluice.daemon.history;

import dev.sluice.api.RuntimeDir;
import dev.sluice.api.command.CommandException;
import dev.sluice.api.command.DaemonConnection;
import dev.sluice.api.request.Request;
import dev.sluice.api.rollout.FileText;
import dev.sluice.api.rollout.LastRollout;
import dev.sluice.api.rollout.Readers;
import dev.sluice.api.rollout.RunningFiles;
import dev.sluice.api.rollout.StoredRevision;
import dev.sluice.api.rollout.SuppliedFile;
import dev.sluice.linux.FileError;
import dev.sluice.linux.UnixAccounts;
import dev.sluice.linux.process.DaemonUser;
import dev.sluice.linux.state.AtomicFile;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The {@link DirectorFiles} on this host. The class is not thread-safe. */
public class LocalDirectorFiles implements DirectorFiles {
  protected final RuntimeDir runtime;
  protected final DaemonConnection daemon;
  protected final AcceptedConfigStore store;
  private @Nullable Path main;

  /** Asks the daemon for the place of its files when they are first needed. */
  public LocalDirectorFiles(RuntimeDir runtime, DaemonConnection daemon) {
    this.runtime = runtime;
    this.daemon = daemon;
    this.store = new AcceptedConfigStore(runtime);
  }

  private interface DiskChange {
    void run() throws IOException;
  }

  private interface DiskOperation<T> {
    T run() throws IOException;
  }

  /** Returns which configuration files the daemon is running. */
  public RunningFiles running() {
    return daemon.request(new Request.ListFiles(), RunningFiles.class);
  }

  @Override
  public Optional<FileText> read(String name) {
    Path file = path(name);
    return Files.exists(file)
        ? Optional.of(readFile(name, file, main().resolveSibling("")))
        : Optional.empty();
  }

  @Override
  public List<StoredRevision> history() {
    return store.recent();
  }

  /** Reads a file with its permissions. */
  public static FileText readFile(String name, Path file) {
    return readFile(name, file, file);
  }

  /**
   * Reads a file with its permissions. A private folder below {@code top} makes the file private,
   * because the permissions of folders are not copied.
   */
  public static FileText readFile(String name, Path file, Path top) {
    return onDisk(
        "read",
        file,
        () -> {
          FileError.requireRegularFile(file.toRealPath());
          // The text is held several times, also in Base64, and the daemon runs this code too.
          if (Files.size(file) > Runtime.getRuntime().maxMemory() / 8) {
            throw new IOException("it is too large for this process's memory; move it away");
          }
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

  @Override
  public void keepEdit(String name) {
    change(path(name), () -> files().keepEdit(name));
  }

  /** Keeps an edit by renaming it, because a stray file may be a log that fills the disk. */
  void moveEdit(String name) {
    change(path(name), () -> AtomicFile.renameSynced(path(name), files().editCopy(name)));
  }

  /** Returns where {@link #keepEdit} would put the file as it is now. */
  Path editCopy(String name) {
    return onDisk("read", path(name), () -> files().editCopy(name));
  }

  private RolloutFileInstaller files() {
    return new RolloutFileInstaller(
        main(),
        runtime,
        () -> store.lastRollout().map(last -> last.after().files()).orElse(List.of()));
  }

  /** Replaces the record of the last rollout, or deletes it if {@code last} is null. */
  public void store(@Nullable LastRollout last) {
    change(store.rolloutFile(), files()::startList);
    change(store.rolloutFile(), () -> store.storeRollout(last));
  }

  /** Stores the warning about an unfinished rollout. An empty text removes it. */
  public void warn(String text) {
    Path file = runtime.rolloutWarning();
    change(
        file,
        () -> {
          if (text.isEmpty()) {
            boolean _ = AtomicFile.deleteSynced(file);
          } else {
            RolloutFileInstaller.create(
                runtime, file, text.getBytes(StandardCharsets.UTF_8), "rw-------");
          }
        });
  }

  /** Returns the path of the daemon's main file. */
  public final Path main() {
    if (main == null) {
      main = Path.of(running().configFile());
    }
    return main;
  }

  /** Returns the path of the file with this name. */
  protected final Path path(String name) {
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

  /** Returns the failure of an action, such as "write", with advice. */
  protected static CommandException failure(String action, Path file, IOException e) {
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
