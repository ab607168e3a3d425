package dev.sluice.daemon.history;

import dev.sluice.api.RuntimeDir;
import dev.sluice.api.rollout.Readers;
import dev.sluice.linux.state.AtomicFile;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.UserPrincipal;
import java.util.Arrays;
import java.util.List;

/**
 * Replaces a configuration file on disk safely, and keeps the replaced text as {@code
 * NAME.previous}. The commands {@code apply}, {@code rollback} and {@code init} use it in their own
 * process, because the daemon may lack the permission to write the file. The daemon uses it for a
 * rollback through the API.
 *
 * @param file the real path of the file; if the configured path is a symbolic link, its target is
 *     replaced and the link stays
 */
public record ConfigFileReplacer(Path file) {

  /** Returns the replacer for a configuration file, resolving symbolic links if possible. */
  public static ConfigFileReplacer of(String configFile) {
    Path named = Path.of(configFile);
    try {
      return new ConfigFileReplacer(named.toRealPath());
    } catch (IOException e) {
      return new ConfigFileReplacer(named);
    }
  }

  /** Returns the path of the copy that holds the text before the last replacement. */
  public Path previousCopy() {
    return file.resolveSibling(file.getFileName() + ".previous");
  }

  /**
   * Restricts read access to the file and its previous copy to the given readers. If the daemon
   * does not run as root, it becomes the owner of a restricted file, so that it can still read it.
   */
  public void restrictReaders(Readers readers, RuntimeDir runtime) throws IOException {
    for (Path path : List.of(file, previousCopy())) {
      if (readers.restrict(path)
          && !Files.getAttribute(runtime.directory(), "unix:uid").equals(0)) {
        UserPrincipal daemon = Files.getOwner(runtime.directory());
        Path _ = Files.setOwner(path, daemon);
      }
    }
  }

  /**
   * Replaces the file's text, and keeps the old text at {@link #previousCopy}. The owner, mode and
   * security label are preserved. There is one exception: if the text is restored from a previous
   * copy that fewer users may read than the file, the file gets the stricter attributes of that
   * copy.
   *
   * @throws IOException if the replacement fails; the file and its previous copy are then unchanged
   */
  public void install(byte[] text) throws IOException {
    install(text, true);
  }

  /**
   * Replaces the file's text as {@link #install(byte[])} does. If {@code keepOld} is false, the
   * file at {@link #previousCopy} is not updated.
   */
  public void install(byte[] text, boolean keepOld) throws IOException {
    byte[] oldText = Files.exists(file) ? Files.readAllBytes(file) : null;
    if (Arrays.equals(oldText, text)) {
      return;
    }
    // Write everything that needs disk space before replacing anything, so that a full disk leaves
    // the old state intact.
    Path tempFile = writeTempFile(text, restoresMorePrivateCopy(text) ? previousCopy() : file);
    try {
      if (oldText == null) {
        AtomicFile.renameSynced(tempFile, file);
      } else if (keepOld) {
        replace(tempFile, text, oldText);
      } else {
        replace(tempFile, text);
      }
    } finally {
      boolean _ = Files.deleteIfExists(tempFile);
    }
  }

  private boolean restoresMorePrivateCopy(byte[] text) throws IOException {
    return Files.isReadable(previousCopy())
        && !Readers.of(previousCopy()).include(Readers.of(file))
        && Arrays.equals(Files.readAllBytes(previousCopy()), text);
  }

  private void replace(Path tempFile, byte[] text) throws IOException {
    try {
      AtomicFile.renameSynced(tempFile, file);
    } catch (FileSystemException e) {
      // A file that is a mount point, as when it is bind-mounted into a container, cannot be
      // replaced by a rename. It can only be overwritten in place.
      boolean _ = Readers.of(tempFile).restrict(file);
      overwrite(text);
    }
  }

  private void replace(Path tempFile, byte[] text, byte[] oldText) throws IOException {
    Path oldCopy = writeTempFile(oldText, file);
    try {
      replace(tempFile, text);
      AtomicFile.renameSynced(oldCopy, previousCopy());
    } catch (IOException e) {
      try {
        overwrite(oldText);
      } catch (IOException restoreFailure) {
        e.addSuppressed(restoreFailure);
      }
      throw e;
    } finally {
      boolean _ = Files.deleteIfExists(oldCopy);
    }
  }

  /**
   * Writes the text to a new temporary file in the same directory, with the attributes of {@code
   * attributeSource}. The name is unique, so concurrent commands do not interfere.
   */
  private Path writeTempFile(byte[] text, Path attributeSource) throws IOException {
    Path tempFile =
        Files.createTempFile(file.toAbsolutePath().getParent(), file.getFileName() + ".", ".new");
    try {
      if (Files.exists(attributeSource)) {
        Path _ =
            Files.copy(
                attributeSource,
                tempFile,
                StandardCopyOption.REPLACE_EXISTING,
                StandardCopyOption.COPY_ATTRIBUTES);
      }
      return Files.write(
          tempFile,
          text,
          StandardOpenOption.WRITE,
          StandardOpenOption.TRUNCATE_EXISTING,
          StandardOpenOption.SYNC);
    } catch (IOException e) {
      boolean _ = Files.deleteIfExists(tempFile);
      throw e;
    }
  }

  /**
   * Overwrites the file in place and truncates it afterwards, so only a longer text needs
   * additional disk space.
   */
  private void overwrite(byte[] text) throws IOException {
    try (var out = FileChannel.open(file, StandardOpenOption.WRITE)) {
      var bytes = ByteBuffer.wrap(text);
      while (bytes.hasRemaining()) {
        int _ = out.write(bytes);
      }
      var _ = out.truncate(text.length);
      out.force(true);
    }
  }
}
