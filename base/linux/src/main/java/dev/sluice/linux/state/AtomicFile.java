package dev.sluice.linux.state;

import dev.sluice.linux.UnixAccounts;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ThreadLocalRandom;
import org.jspecify.annotations.Nullable;

/**
 * Replaces files atomically, and safely even in directories that other users may write to. The
 * content is written under a temporary name, which is then renamed. A reader therefore sees either
 * the old or the new file, a symbolic link that another user has planted is replaced instead of
 * followed, and a process that has the old file open cannot read the new content.
 *
 * <p>The methods whose names end in {@code Synced} also make the change survive a power failure.
 * They block until the disk has confirmed the write, so a thread with deadlines uses a {@link
 * StateFile} instead.
 */
public final class AtomicFile {
  /** The write permissions of a folder's group and of others. */
  private static final int WRITABLE_BY_OTHERS = 022;

  private AtomicFile() {}

  /** An action on the new file while it still has its temporary name. */
  @FunctionalInterface
  public interface TempFileAction {
    void accept(Path temporaryFile) throws IOException;
  }

  /**
   * Writes to a path that the user gave on the command line. Like a shell's {@code >}, this writes
   * into a device, a pipe, or the target of a symbolic link. If other users may write to the
   * directory, they may have planted the link, so there the path is replaced by a new file, as with
   * {@link #write}.
   */
  public static void writeTo(Path named, String text, String permissions) throws IOException {
    if (isTrustedDirectory(named.toAbsolutePath().getParent()) || isOurPipe(named)) {
      Path _ = Files.writeString(named, text);
    } else {
      write(named, text, permissions);
    }
  }

  /** Returns whether only root and this process's user can write to a directory. */
  private static boolean isTrustedDirectory(@Nullable Path folder) throws IOException {
    if (folder == null) {
      return true;
    }
    Map<String, Object> facts = Files.readAttributes(folder, "unix:uid,mode");
    return facts.get("uid") instanceof Integer uid
        && (uid == 0 || uid == UnixAccounts.effectiveUid())
        && facts.get("mode") instanceof Integer mode
        && (mode & WRITABLE_BY_OTHERS) == 0;
  }

  private static boolean isOurPipe(Path named) throws IOException {
    if (!Files.exists(named, LinkOption.NOFOLLOW_LINKS)) {
      return false;
    }
    var kind = Files.readAttributes(named, BasicFileAttributes.class, LinkOption.NOFOLLOW_LINKS);
    Object owner = Files.getAttribute(named, "unix:uid", LinkOption.NOFOLLOW_LINKS);
    return kind.isOther() && owner.equals(UnixAccounts.effectiveUid());
  }

  /**
   * Writes a file atomically, replacing an existing one. The new file belongs to this process's
   * user.
   *
   * @param permissions such as {@code rw-r--r--}; the process's umask is subtracted
   */
  public static void write(Path file, String text, String permissions) throws IOException {
    write(file, text.getBytes(StandardCharsets.UTF_8), permissions);
  }

  /** Writes bytes to a file atomically, replacing an existing file. */
  public static void write(Path file, byte[] text, String permissions) throws IOException {
    withTempFile(file, text, permissions, temporaryFile -> rename(temporaryFile, file));
  }

  /** Writes a file atomically with exactly these permissions, regardless of the process's umask. */
  public static void write(Path file, String text, Set<PosixFilePermission> permissions)
      throws IOException {
    withTempFile(
        file,
        text.getBytes(StandardCharsets.UTF_8),
        "rw-------",
        temporaryFile -> {
          Files.getFileAttributeView(
                  temporaryFile, PosixFileAttributeView.class, LinkOption.NOFOLLOW_LINKS)
              .setPermissions(permissions);
          rename(temporaryFile, file);
        });
  }

  /**
   * Writes a file atomically, and returns only when the file and its directory entry are on the
   * disk.
   */
  public static void writeSynced(Path file, byte[] text, String permissions) throws IOException {
    writeSynced(file, text, permissions, _ -> {});
  }

  /**
   * Writes and syncs a file, after letting the caller set further attributes.
   *
   * @param prepare sets attributes of the temporary file, such as its owner
   */
  public static void writeSynced(Path file, byte[] text, String permissions, TempFileAction prepare)
      throws IOException {
    withTempFile(
        file,
        text,
        permissions,
        temporaryFile -> {
          prepare.accept(temporaryFile);
          renameSynced(temporaryFile, file);
        });
  }

  /**
   * Creates a file like {@link #writeSynced}, but never replaces an existing one.
   *
   * @throws java.nio.file.FileAlreadyExistsException if a file of this name exists
   */
  public static void createSynced(Path file, byte[] text, String permissions) throws IOException {
    withTempFile(
        file,
        text,
        permissions,
        temporaryFile -> {
          sync(temporaryFile);
          Path _ = Files.createLink(file, temporaryFile);
        });
    syncFolderOf(file);
  }

  /**
   * Renames a file over another in the same directory, and returns only when the content and the
   * new name are on the disk.
   */
  public static void renameSynced(Path from, Path to) throws IOException {
    sync(from);
    rename(from, to);
    syncFolderOf(to);
  }

  /**
   * Deletes a file so that a power failure cannot bring it back. Returns false if the file did not
   * exist.
   */
  public static boolean deleteSynced(Path file) throws IOException {
    boolean deleted = Files.deleteIfExists(file);
    if (deleted) {
      syncFolderOf(file);
    }
    return deleted;
  }

  /** Creates the missing parent directories of a file, and syncs their directory entries. */
  public static void createFolderOf(Path file) throws IOException {
    Path folder = file.toAbsolutePath().getParent();
    if (folder != null && !Files.isDirectory(folder)) {
      createFolderOf(folder);
      Path _ = Files.createDirectories(folder);
      syncFolderOf(folder);
    }
  }

  /**
   * Syncs the directory of a file, so that the file's name reaches the disk. A failure is ignored.
   */
  public static void syncFolderOf(Path file) {
    Path folder = file.toAbsolutePath().getParent();
    try {
      if (folder != null) {
        sync(folder);
      }
    } catch (IOException _) {
      // Some file systems cannot sync a directory. The change has been made, so the caller must not
      // see an error and undo it.
    }
  }

  static void rename(Path from, Path to) throws IOException {
    Path _ = Files.move(from, to, StandardCopyOption.ATOMIC_MOVE);
  }

  private static void sync(Path path) throws IOException {
    try (var channel = FileChannel.open(path, StandardOpenOption.READ)) {
      channel.force(true);
    }
  }

  /**
   * Writes the bytes to a temporary file, passes that file to {@code publish}, and then deletes the
   * temporary name.
   */
  private static void withTempFile(
      Path file, byte[] text, String permissions, TempFileAction publish) throws IOException {
    Path target = file.toAbsolutePath();
    Path name = target.getFileName();
    if (name == null) {
      throw new IOException(file + " is a directory");
    }
    String unique = Long.toUnsignedString(ThreadLocalRandom.current().nextLong(), 36);
    Path tempFile = target.resolveSibling(name + "." + unique);
    // CREATE_NEW fails if the name exists, even as a link.
    try (var channel =
        Files.newByteChannel(
            tempFile,
            Set.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE),
            PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString(permissions)))) {
      try {
        ByteBuffer bytes = ByteBuffer.wrap(text);
        while (bytes.hasRemaining()) {
          int _ = channel.write(bytes);
        }
        publish.accept(tempFile);
      } finally {
        Files.deleteIfExists(tempFile);
      }
    }
  }
}
