package dev.sluice.cli.rollout;

import dev.sluice.api.RuntimeDir;
import dev.sluice.api.rollout.FileText;
import dev.sluice.cli.command.CommandException;
import dev.sluice.daemon.reload.ConfigurationPlace;
import dev.sluice.linux.Accounts;
import dev.sluice.linux.state.AtomicFile;
import dev.sluice.linux.state.Checksum;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFileAttributes;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Supplier;

/**
 * The configuration files on this director's disk. None gets more readers than its source, and
 * outside the daemon's folder only those may be removed that were written here. Those are listed in
 * the state folder, each with its checksum.
 *
 * @param main the daemon's own file
 * @param lastInstalled the files of the last change, which stand in for the list of a release that
 *     kept none
 */
record InstalledFiles(Path main, RuntimeDir runtime, Supplier<List<FileText>> lastInstalled) {
  private static final String PRIVATE = "rw-------";

  /** A few blocks, for drafts and small files. */
  private static final long SPARE_BYTES = 16_384;

  Path path(String name) {
    return name.equals(FileText.MAIN) ? main : main.resolveSibling(name).normalize();
  }

  private ConfigurationPlace place(String name) {
    return ConfigurationPlace.of(path(name).toString());
  }

  void demandWritable(String name) throws IOException {
    Path file = place(name).file();
    if (!Files.isWritable(folderAbove(file)) || (Files.exists(file) && !Files.isWritable(file))) {
      throw CommandException.failed("cannot replace " + file + ": it or its folder is read-only");
    }
    demandRoom(file, 0);
  }

  /** For the files themselves, and for the record of the change. */
  void demandRoom(long bytes) throws IOException {
    demandRoom(list(), bytes);
    demandRoom(place(FileText.MAIN).file(), bytes);
  }

  private static void demandRoom(Path file, long bytes) throws IOException {
    Path folder = folderAbove(file);
    FileStore disk;
    try {
      disk = Files.getFileStore(folder);
    } catch (IOException _) {
      return; // As in a chroot, whose mount is not listed: writing will tell.
    }
    long free = Accounts.effectiveUid() == 0 ? disk.getUnallocatedSpace() : disk.getUsableSpace();
    if (disk.getTotalSpace() > 0 && free < bytes + SPARE_BYTES) {
      throw CommandException.failed("cannot write to " + folder + ": the disk is full");
    }
  }

  private static Path folderAbove(Path file) {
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
    ConfigurationPlace place = place(file.name());
    Path target = place.file();
    // Before the text is there: the new file takes its mode from the old one.
    restrict(file);
    if (file.name().equals(FileText.MAIN)) {
      place.put(file.bytes(), keepOld);
      return;
    }
    if (keepOld && !isInOwnFolder(path(file.name()))) {
      storeList(Set.of(entry(file.checksum(), path(file.name()))));
    }
    if (!Files.exists(target)) {
      create(runtime, target, file.bytes(), file.secret() ? PRIVATE : "rw-r--r--");
      return;
    }
    var old = Files.readAttributes(target, PosixFileAttributes.class);
    if (keepOld) {
      AtomicFile.writeSynced(hidden(target), Files.readAllBytes(target), PRIVATE);
    }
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
  }

  void restrict(FileText like) throws IOException {
    place(like.name()).restrict(like.readers(), runtime);
  }

  /** Writes a file that belongs to the daemon's user. */
  static void create(RuntimeDir runtime, Path file, byte[] bytes, String permissions)
      throws IOException {
    AtomicFile.createFolderOf(file);
    AtomicFile.writeSynced(
        file,
        bytes,
        permissions,
        draft -> {
          Path _ = Files.setOwner(draft, Files.getOwner(runtime.directory()));
        });
  }

  void setAside(String name) throws IOException {
    AtomicFile.renameSynced(path(name), hidden(path(name)));
  }

  Path keepRejected(String name) throws IOException {
    Path file = path(name);
    Path copy =
        file.resolveSibling(
            (name.equals(FileText.MAIN) ? "" : ".") + file.getFileName() + ".rejected");
    AtomicFile.writeSynced(copy, Files.readAllBytes(file), PRIVATE);
    return copy;
  }

  private static Path hidden(Path file) {
    return file.resolveSibling("." + file.getFileName() + ".previous");
  }

  boolean mayRemove(String name) throws IOException {
    Path file = path(name);
    return isInOwnFolder(file) || listed().stream().anyMatch(line -> describes(line, file));
  }

  /** A link may lead out of it, and a main file in {@code /etc} itself has no folder of its own. */
  private boolean isInOwnFolder(Path file) throws IOException {
    Path own = folderAbove(main).toRealPath();
    return own.getNameCount() > 0
        && !own.endsWith("etc")
        && folderAbove(file).toRealPath().startsWith(own);
  }

  /** To be called before the files of the last change are forgotten. */
  void startList() throws IOException {
    if (!Files.exists(list())) {
      storeList(Set.of());
    }
  }

  private Path list() {
    return runtime.state().resolve("rollout-installed");
  }

  private List<String> listed() throws IOException {
    return Files.exists(list())
        ? new String(Files.readAllBytes(list()), StandardCharsets.UTF_8).lines().toList()
        : lastInstalled.get().stream()
            .filter(file -> Path.of(file.name()).isAbsolute())
            .map(file -> entry(file.checksum(), path(file.name())))
            .toList();
  }

  /** Forgets the files that are gone or were replaced by somebody else. */
  private void storeList(Set<String> added) throws IOException {
    Set<String> lines = new TreeSet<>(added);
    for (String line : listed()) {
      int blank = line.indexOf(" /");
      if (blank > 0 && line.indexOf(0) < 0 && describes(line, Path.of(line.substring(blank + 1)))) {
        lines.add(line);
      }
    }
    create(runtime, list(), String.join("\n", lines).getBytes(StandardCharsets.UTF_8), PRIVATE);
  }

  private static boolean describes(String line, Path file) {
    try {
      return line.endsWith(" " + file)
          && Files.isRegularFile(file)
          && line.equals(entry(Checksum.of(Files.readAllBytes(file)), file));
    } catch (IOException _) {
      return false;
    }
  }

  private static String entry(String checksum, Path file) {
    return checksum + " " + file;
  }
}
