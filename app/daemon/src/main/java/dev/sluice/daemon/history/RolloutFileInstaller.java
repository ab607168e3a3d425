package dev.sluice.daemon.history;

import dev.sluice.api.RuntimeDir;
import dev.sluice.api.command.CommandException;
import dev.sluice.api.rollout.FileText;
import dev.sluice.linux.UnixAccounts;
import dev.sluice.linux.process.DaemonUser;
import dev.sluice.linux.state.AtomicFile;
import dev.sluice.linux.state.StateFileChecksum;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileStore;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;

/**
 * Writes and removes the configuration files on this director's disk, for {@link
 * LocalDirectorFiles}.
 *
 * <p>Two safety rules apply. No file becomes readable by more users than its source. Outside the
 * daemon's configuration folder, only files that sluice has installed may be removed; a list in the
 * state folder records them with their checksums.
 *
 * @param main the daemon's main configuration file
 * @param lastInstalled the files of the last rollout, which replace the list if a release before
 *     0.4.0 wrote none
 */
record RolloutFileInstaller(Path main, RuntimeDir runtime, Supplier<List<FileText>> lastInstalled) {
  private static final String PRIVATE = "rw-------";

  private static final DateTimeFormatter EDIT_TIME =
      DateTimeFormatter.ofPattern("uuuuMMdd'T'HHmmss'Z'").withZone(ZoneOffset.UTC);

  /** The extra disk space that must be free: a few blocks for temporary and small files. */
  private static final long SPARE_BYTES = 16_384;

  Path path(String name) {
    return name.equals(FileText.MAIN) ? main : main.resolveSibling(name).normalize();
  }

  private ConfigFileReplacer location(String name) {
    return ConfigFileReplacer.of(path(name).toString());
  }

  void requireWritable(String name) throws IOException {
    Path file = location(name).file();
    if (!Files.isWritable(nearestExistingFolder(file))
        || (Files.exists(file) && !Files.isWritable(file))) {
      throw CommandException.failed(
          "cannot replace "
              + file
              + ": it or its folder is read-only"
              + (DaemonUser.controls(file) ? chownAdvice(file) : ""));
    }
    requireFreeSpace(file, 0);
  }

  static String chownAdvice(Path file) {
    return "; in the confined mode, run 'chown -h " + DaemonUser.NAME + ": " + file + "' as root";
  }

  /** Fails unless the disks have space for the files, and for the record of the change. */
  void requireFreeSpace(long bytes) throws IOException {
    requireFreeSpace(listFile(), bytes);
    requireFreeSpace(location(FileText.MAIN).file(), bytes);
  }

  private static void requireFreeSpace(Path file, long bytes) throws IOException {
    Path folder = nearestExistingFolder(file);
    FileStore disk;
    try {
      disk = Files.getFileStore(folder);
    } catch (IOException _) {
      // The file store cannot be determined, as in a chroot. The write itself then reports a full
      // disk.
      return;
    }
    long free =
        UnixAccounts.effectiveUid() == 0 ? disk.getUnallocatedSpace() : disk.getUsableSpace();
    if (disk.getTotalSpace() > 0 && free < bytes + SPARE_BYTES) {
      throw CommandException.failed("cannot write to " + folder + ": the disk is full");
    }
  }

  private static Path nearestExistingFolder(Path file) {
    Path folder = file.resolveSibling("");
    while (!Files.exists(folder)) {
      folder = folder.resolveSibling("");
    }
    return folder;
  }

  /**
   * Installs a file.
   *
   * @param keepOld whether the replaced text becomes the {@code .previous} copy
   */
  void write(FileText file, boolean keepOld) throws IOException {
    ConfigFileReplacer installer = location(file.name());
    Path target = installer.file();
    // Restrict the old file first, because the new file takes its mode from it.
    restrict(file);
    if (file.name().equals(FileText.MAIN)) {
      installer.install(file.bytes(), keepOld);
      return;
    }
    if (keepOld && !isInConfigFolder(path(file.name()))) {
      storeList(Set.of(entry(file.checksum(), path(file.name()))));
    }
    if (!Files.exists(target)) {
      create(runtime, target, file.bytes(), file.secret() ? PRIVATE : "rw-r--r--");
      return;
    }
    var old = Files.readAttributes(target, PosixFileAttributes.class);
    if (keepOld) {
      AtomicFile.writeSynced(previousCopyOf(target), Files.readAllBytes(target), PRIVATE);
    }
    AtomicFile.writeSynced(
        target,
        file.bytes(),
        PRIVATE,
        tempFile -> {
          var view = Files.getFileAttributeView(tempFile, PosixFileAttributeView.class);
          try {
            view.setOwner(old.owner());
            view.setGroup(old.group());
            view.setPermissions(old.permissions());
          } catch (FileSystemException _) {
            // Only root can give a file away. The writer's group must not gain from that.
            String mode = PosixFilePermissions.toString(old.permissions());
            view.setPermissions(
                PosixFilePermissions.fromString(
                    mode.substring(0, 3) + mode.substring(6).repeat(2)));
          }
        });
  }

  void restrict(FileText source) throws IOException {
    location(source.name()).restrictReaders(source.readers(), runtime);
  }

  /** Writes a file that belongs to the daemon's user. */
  static void create(RuntimeDir runtime, Path file, byte[] bytes, String permissions)
      throws IOException {
    AtomicFile.createFolderOf(file);
    AtomicFile.writeSynced(
        file,
        bytes,
        permissions,
        tempFile -> {
          Path _ = Files.setOwner(tempFile, Files.getOwner(runtime.directory()));
        });
  }

  void setAside(String name) throws IOException {
    AtomicFile.renameSynced(path(name), previousCopyOf(path(name)));
  }

  Path keepRejected(String name) throws IOException {
    Path copy = beside(name, ".rejected");
    AtomicFile.writeSynced(copy, Files.readAllBytes(path(name)), PRIVATE);
    return copy;
  }

  void keepEdit(String name) throws IOException {
    Path copy = editCopy(name);
    if (!Files.exists(copy)) {
      // The file may be of any size, and private.
      AtomicFile.writeSynced(
          copy,
          new byte[0],
          PRIVATE,
          tempFile -> {
            try (var out = Files.newOutputStream(tempFile, StandardOpenOption.SYNC)) {
              long _ = Files.copy(path(name), out);
            }
          });
    }
  }

  /** Returns a name that has the time of the edit, and that no other text has. */
  Path editCopy(String name) throws IOException {
    String suffix = ".edit-" + EDIT_TIME.format(Files.getLastModifiedTime(path(name)).toInstant());
    Path copy = beside(name, suffix);
    for (int n = 2; Files.exists(copy) && Files.mismatch(copy, path(name)) >= 0; n++) {
      copy = beside(name, suffix + "-" + n);
    }
    return copy;
  }

  /** The copy of an included file is hidden, so that no include pattern matches it. */
  private Path beside(String name, String suffix) {
    Path file = path(name);
    return file.resolveSibling(
        (name.equals(FileText.MAIN) ? "" : ".") + file.getFileName() + suffix);
  }

  private static Path previousCopyOf(Path file) {
    return file.resolveSibling("." + file.getFileName() + ".previous");
  }

  /** Returns the path of a referenced file, which must be below the configuration's folder. */
  Path referencedPath(String name) throws IOException {
    Path file = path(name).toAbsolutePath();
    if (!isInConfigFolder(file) || (Files.exists(file) && !isInConfigFolder(file.toRealPath()))) {
      throw new IOException("it is not below the configuration's folder");
    }
    return file;
  }

  boolean mayRemove(String name) throws IOException {
    Path file = path(name);
    return isInConfigFolder(file) || listed().stream().anyMatch(line -> describes(line, file));
  }

  /**
   * Returns whether the file is below the main file's folder, after resolving symbolic links. A
   * main file directly in {@code /etc} has no folder of its own.
   */
  private boolean isInConfigFolder(Path file) throws IOException {
    Path own = nearestExistingFolder(main).toRealPath();
    return own.getNameCount() > 0
        && !own.endsWith("etc")
        && nearestExistingFolder(file).toRealPath().startsWith(own);
  }

  /**
   * Creates the list of installed files if it is missing. This must happen before the record of the
   * last rollout is replaced.
   */
  void startList() throws IOException {
    if (!Files.exists(listFile())) {
      storeList(Set.of());
    }
  }

  private Path listFile() {
    return runtime.state().resolve("rollout-installed");
  }

  private List<String> listed() throws IOException {
    return Files.exists(listFile())
        ? new String(Files.readAllBytes(listFile()), StandardCharsets.UTF_8).lines().toList()
        : lastInstalled.get().stream()
            .filter(file -> Path.of(file.name()).isAbsolute())
            .map(file -> entry(file.checksum(), path(file.name())))
            .toList();
  }

  /**
   * Writes the list of installed files with the added entries. Entries of files that are gone, or
   * that somebody else has replaced, are dropped.
   */
  private void storeList(Set<String> added) throws IOException {
    Set<String> lines = new TreeSet<>(added);
    for (String line : listed()) {
      int blank = line.indexOf(" /");
      if (blank > 0 && line.indexOf(0) < 0 && describes(line, Path.of(line.substring(blank + 1)))) {
        lines.add(line);
      }
    }
    create(runtime, listFile(), String.join("\n", lines).getBytes(StandardCharsets.UTF_8), PRIVATE);
  }

  private static boolean describes(String line, Path file) {
    try {
      return line.endsWith(" " + file)
          && Files.isRegularFile(file)
          && line.equals(entry(StateFileChecksum.of(Files.readAllBytes(file)), file));
    } catch (IOException _) {
      return false;
    }
  }

  private static String entry(String checksum, Path file) {
    return checksum + " " + file;
  }
}
