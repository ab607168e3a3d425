package dev.sluice.linux.state;

import dev.sluice.linux.Accounts;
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
 * Writes files atomically, also in folders that others may write to. Each is written under a new
 * name, and then renamed: a reader sees the old file or the new one, a link that a stranger left is
 * replaced and not followed, and a process that has the old file open does not read the new one.
 *
 * <p>The methods named {@code …Synced} also survive a power cut. They wait for the disk, so a
 * thread with deadlines uses a {@link StateFile} instead.
 */
public final class AtomicFile {
  /** The write permissions of a folder's group and of others. */
  private static final int WRITABLE_BY_OTHERS = 022;

  private AtomicFile() {}

  /** A step with the new file while it still has its temporary name. */
  @FunctionalInterface
  public interface DraftStep {
    /** Takes the step. */
    void accept(Path draft) throws IOException;
  }

  /**
   * Writes to a path from a command line, as a shell's {@code >} does: into a device, a pipe, or
   * the file that a link leads to. Where others may write to the folder, the link may be theirs:
   * there the path gets a file of ours, as with {@link #write}.
   */
  public static void writeTo(Path named, String text, String permissions) throws IOException {
    if (onlyOursToFill(named.toAbsolutePath().getParent()) || isOurPipe(named)) {
      Path _ = Files.writeString(named, text);
    } else {
      write(named, text, permissions);
    }
  }

  /** Whether only root and ourselves can write to a folder. */
  private static boolean onlyOursToFill(@Nullable Path folder) throws IOException {
    if (folder == null) {
      return true;
    }
    Map<String, Object> facts = Files.readAttributes(folder, "unix:uid,mode");
    return facts.get("uid") instanceof Integer uid
        && (uid == 0 || uid == Accounts.effectiveUid())
        && facts.get("mode") instanceof Integer mode
        && (mode & WRITABLE_BY_OTHERS) == 0;
  }

  private static boolean isOurPipe(Path named) throws IOException {
    if (!Files.exists(named, LinkOption.NOFOLLOW_LINKS)) {
      return false;
    }
    var kind = Files.readAttributes(named, BasicFileAttributes.class, LinkOption.NOFOLLOW_LINKS);
    Object owner = Files.getAttribute(named, "unix:uid", LinkOption.NOFOLLOW_LINKS);
    return kind.isOther() && owner.equals(Accounts.effectiveUid());
  }

  /**
   * Writes a file, replacing an existing one; the new file is ours.
   *
   * @param permissions as {@code rw-r--r--}, less what the umask takes
   */
  public static void write(Path file, String text, String permissions) throws IOException {
    write(file, text.getBytes(StandardCharsets.UTF_8), permissions);
  }

  /** The same with bytes. */
  public static void write(Path file, byte[] text, String permissions) throws IOException {
    withDraft(file, text, permissions, draft -> rename(draft, file));
  }

  /** The same with exactly these permissions, whatever the umask of the process. */
  public static void write(Path file, String text, Set<PosixFilePermission> permissions)
      throws IOException {
    withDraft(
        file,
        text.getBytes(StandardCharsets.UTF_8),
        "rw-------",
        draft -> {
          Files.getFileAttributeView(draft, PosixFileAttributeView.class, LinkOption.NOFOLLOW_LINKS)
              .setPermissions(permissions);
          rename(draft, file);
        });
  }

  /** As {@link #write}; the file and its folder are on the disk when it returns. */
  public static void writeSynced(Path file, byte[] text, String permissions) throws IOException {
    writeSynced(file, text, permissions, _ -> {});
  }

  /**
   * The same with other attributes.
   *
   * @param prepare sets them, such as the owner
   */
  public static void writeSynced(Path file, byte[] text, String permissions, DraftStep prepare)
      throws IOException {
    withDraft(
        file,
        text,
        permissions,
        draft -> {
          prepare.accept(draft);
          renameSynced(draft, file);
        });
  }

  /**
   * As {@link #writeSynced}, but replaces nothing.
   *
   * @throws java.nio.file.FileAlreadyExistsException there is a file of this name
   */
  public static void createSynced(Path file, byte[] text, String permissions) throws IOException {
    withDraft(
        file,
        text,
        permissions,
        draft -> {
          sync(draft);
          Path _ = Files.createLink(file, draft);
        });
    syncFolderOf(file);
  }

  /** Puts a file in the place of another in its folder; both are on the disk when it returns. */
  public static void renameSynced(Path from, Path to) throws IOException {
    sync(from);
    rename(from, to);
    syncFolderOf(to);
  }

  /** Deletes a file so that a power cut does not bring it back; false: there was none. */
  public static boolean deleteSynced(Path file) throws IOException {
    boolean deleted = Files.deleteIfExists(file);
    if (deleted) {
      syncFolderOf(file);
    }
    return deleted;
  }

  /** Creates the folders above a file that are missing, and syncs their names. */
  public static void createFolderOf(Path file) throws IOException {
    Path folder = file.toAbsolutePath().getParent();
    if (folder != null && !Files.isDirectory(folder)) {
      createFolderOf(folder);
      Path _ = Files.createDirectories(folder);
      syncFolderOf(folder);
    }
  }

  /** Has the name of a file reach the disk, where its folder permits that. */
  public static void syncFolderOf(Path file) {
    Path folder = file.toAbsolutePath().getParent();
    try {
      if (folder != null) {
        sync(folder);
      }
    } catch (IOException _) {
      // Some file systems cannot sync a folder, and the change is made: the caller must not undo
      // it.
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

  /** Writes the text under a temporary name, which is gone afterwards. */
  private static void withDraft(Path file, byte[] text, String permissions, DraftStep publish)
      throws IOException {
    Path target = file.toAbsolutePath();
    Path name = target.getFileName();
    if (name == null) {
      throw new IOException(file + " is a directory");
    }
    String unique = Long.toUnsignedString(ThreadLocalRandom.current().nextLong(), 36);
    Path fresh = target.resolveSibling(name + "." + unique);
    // CREATE_NEW fails if the name exists, even as a link.
    try (var channel =
        Files.newByteChannel(
            fresh,
            Set.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE),
            PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString(permissions)))) {
      try {
        ByteBuffer bytes = ByteBuffer.wrap(text);
        while (bytes.hasRemaining()) {
          int _ = channel.write(bytes);
        }
        publish.accept(fresh);
      } finally {
        Files.deleteIfExists(fresh);
      }
    }
  }
}
