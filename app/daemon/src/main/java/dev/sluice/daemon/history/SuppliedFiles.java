package dev.sluice.daemon.history;

import dev.sluice.api.rollout.FileText;
import dev.sluice.api.rollout.Readers;
import dev.sluice.api.rollout.SuppliedFile;
import dev.sluice.linux.FileError;
import dev.sluice.linux.process.DaemonUser;
import dev.sluice.linux.state.AtomicFile;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermissions;
import java.nio.file.attribute.UserPrincipal;
import java.nio.file.attribute.UserPrincipalNotFoundException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;

/** Reads and writes the referenced files that a rollout copies, with their permissions. */
public final class SuppliedFiles {
  private static final long MAX_BYTES = 16_000_000;

  /**
   * The suffix of a file's old version during a trial, which must not displace the previous one.
   */
  private static final String REPLACED = ".replaced";

  private static final String PREVIOUS = ".previous";

  private SuppliedFiles() {}

  /**
   * Reads a file below a folder. A private folder in between makes the file private, because the
   * permissions of folders are not copied.
   */
  static SuppliedFile read(Path folder, String name) throws IOException {
    Path file = folder.resolve(name);
    FileError.requireRegularFile(file);
    var attributes = Files.readAttributes(file, PosixFileAttributes.class);
    if (attributes.size() > MAX_BYTES) {
      throw new IOException("it is larger than 16 MB");
    }
    String mode = PosixFilePermissions.toString(attributes.permissions());
    Readers readers = Readers.of(file, folder);
    if (!readers.equals(Readers.of(file))) {
      mode =
          mode.substring(0, 3)
              + (attributes.group().getName().equals(readers.group())
                  ? mode.substring(3, 6)
                  : "---")
              + "---";
    }
    return new SuppliedFile(
        FileText.of(name, Files.readAllBytes(file), readers),
        mode,
        attributes.owner().getName(),
        attributes.group().getName());
  }

  /**
   * Reads a file beside the operator's main file. The copy will belong to the daemon's user, who
   * may run it, so a file that another user has left in a shared folder is ignored.
   */
  public static Optional<SuppliedFile> readOperators(Path main, String name) {
    Path folder = parentOf(main.toAbsolutePath());
    try (var _ = DaemonUser.at(main)) {
      List<String> trusted = List.of("0", uid(main), System.getenv().getOrDefault("SUDO_UID", "0"));
      for (Path path = folder.resolve(name); !path.equals(folder); path = parentOf(path)) {
        if (!trusted.contains(uid(path, LinkOption.NOFOLLOW_LINKS))) {
          return Optional.empty();
        }
      }
      SuppliedFile file = read(folder, name);
      return Optional.of(
          new SuppliedFile(file.text(), file.permissions(), null, file.text().group()));
    } catch (IOException _) {
      return Optional.empty();
    }
  }

  private static String uid(Path path, LinkOption... options) throws IOException {
    return Files.getAttribute(path, "unix:uid", options).toString();
  }

  /**
   * Writes a file, and returns an action that restores what was there before.
   *
   * @param daemon the owner of the file if it names none, or one that this host does not know
   */
  static Undo write(Path path, SuppliedFile file, UserPrincipal daemon) throws IOException {
    if (Files.exists(path)) {
      Path target = path.toRealPath();
      // A second link protects the old contents exactly as they were, and needs no disk space.
      Path old = hidden(path, REPLACED);
      Path _ = Files.createLink(old, target);
      try {
        replace(target, file, daemon);
      } catch (IOException e) {
        Files.delete(old);
        throw e;
      }
      return () -> AtomicFile.renameSynced(old, target);
    }
    List<Path> created = new ArrayList<>();
    for (Path missing = path;
        !Files.exists(missing, LinkOption.NOFOLLOW_LINKS);
        missing = parentOf(missing)) {
      created.add(missing);
    }
    if (created.isEmpty()) {
      throw new IOException("it is a link to a file that does not exist");
    }
    AtomicFile.createFolderOf(path);
    for (Path folder : created.subList(1, created.size())) {
      Path _ = Files.setPosixFilePermissions(folder, PosixFilePermissions.fromString("rwxr-xr-x"));
    }
    replace(path, file, daemon);
    return () -> {
      for (Path made : created) {
        boolean _ = AtomicFile.deleteSynced(made);
      }
    };
  }

  /** Takes back the write of an agent that has died in its trial, unless somebody has since. */
  static void recover(Path path) throws IOException {
    Path old = hidden(path, REPLACED);
    // The old version's ctime is the moment at which it lost its first name.
    if (Files.exists(old)
        && Files.exists(path)
        && Files.getLastModifiedTime(path)
                .compareTo((FileTime) Files.getAttribute(old, "unix:ctime"))
            <= 0) {
      AtomicFile.renameSynced(old, path.toRealPath());
    }
    boolean _ = Files.exists(old) && Files.deleteIfExists(old);
  }

  /** Keeps the version that {@link #write} has replaced, or else deletes all earlier versions. */
  static void settle(Path path, boolean keepPrevious) throws IOException {
    if (keepPrevious) {
      AtomicFile.renameSynced(hidden(path, REPLACED), hidden(path, PREVIOUS));
    } else {
      boolean _ = Files.deleteIfExists(hidden(path, REPLACED));
      boolean _ = Files.deleteIfExists(hidden(path, PREVIOUS));
    }
  }

  /** Reads the version that {@link #settle} has kept, under the name of the file itself. */
  static Optional<SuppliedFile> readPrevious(Path path, String name) throws IOException {
    Path previous = hidden(path, PREVIOUS);
    if (!Files.exists(previous)) {
      return Optional.empty();
    }
    SuppliedFile old = read(parentOf(previous), String.valueOf(previous.getFileName()));
    FileText text = FileText.of(name, old.text().bytes(), old.text().readers());
    return Optional.of(new SuppliedFile(text, old.permissions(), old.owner(), old.group()));
  }

  /** Returns a name that no include matches, in the folder that protects the file. */
  private static Path hidden(Path path, String suffix) throws IOException {
    Path target = Files.exists(path) ? path.toRealPath() : path.toAbsolutePath();
    return target.resolveSibling("." + target.getFileName() + suffix);
  }

  private static Path parentOf(Path absolute) {
    return Objects.requireNonNull(absolute.getParent());
  }

  /** Takes a written file back. */
  interface Undo {
    void run() throws IOException;
  }

  private static void replace(Path path, SuppliedFile file, UserPrincipal daemon)
      throws IOException {
    AtomicFile.writeSynced(
        path,
        file.text().bytes(),
        "rw-------",
        tempFile -> {
          var view = Files.getFileAttributeView(tempFile, PosixFileAttributeView.class);
          var accounts = tempFile.getFileSystem().getUserPrincipalLookupService();
          String mode = file.permissions();
          try {
            view.setOwner(
                file.owner() == null ? daemon : accounts.lookupPrincipalByName(file.owner()));
          } catch (UserPrincipalNotFoundException | FileSystemException _) {
            view.setOwner(daemon);
          }
          try {
            if (file.group() != null) {
              view.setGroup(accounts.lookupPrincipalByGroupName(file.group()));
            }
          } catch (UserPrincipalNotFoundException | FileSystemException _) {
            // Another group must not get the rights of one that is missing, or not the writer's.
            mode = mode.substring(0, 3) + mode.substring(6) + mode.substring(6);
          }
          view.setPermissions(PosixFilePermissions.fromString(mode));
        });
  }
}
