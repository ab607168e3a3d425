package dev.sluice.daemon.reload;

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
import org.jspecify.annotations.Nullable;

/**
 * The place of the daemon's configuration file. The daemon itself may not be able to write there.
 *
 * @param file what a link leads to: that is replaced, and not the link
 */
public record ConfigurationPlace(Path file) {

  /** The place of the file that the daemon names. */
  public static ConfigurationPlace of(String configFile) {
    Path named = Path.of(configFile);
    try {
      return new ConfigurationPlace(named.toRealPath());
    } catch (IOException e) {
      return new ConfigurationPlace(named);
    }
  }

  /** Where the file before the present one lies. */
  public Path previous() {
    return file.resolveSibling(file.getFileName() + ".previous");
  }

  /**
   * The text that {@code sluice rollback} brings back; there may be none. A file that was edited
   * since, as for a trial that failed, is first to say again what runs.
   */
  public Path before(RuntimeDir runtime) {
    Path running = runtime.runningFile();
    try {
      return Files.mismatch(file, running) == -1 ? runtime.previousFile() : running;
    } catch (IOException e) {
      return Files.exists(running) ? running : runtime.previousFile();
    }
  }

  /** Why a text of {@link #before} must not be restored; null: it may. */
  public static @Nullable String damage(RuntimeDir runtime, Path before) {
    try {
      return PastFiles.texts(runtime).damaged().contains(before)
          ? before + " is cut off or damaged: it does not match its checksum; nothing was changed"
          : null;
    } catch (IOException _) {
      return null; // Reading the text itself fails, too, and says why.
    }
  }

  /** Lets no more users read the file and its copy than these. The daemon still can. */
  public void restrict(Readers readers, RuntimeDir runtime) throws IOException {
    for (Path path : List.of(file, previous())) {
      if (readers.restrict(path)
          && !Files.getAttribute(runtime.directory(), "unix:uid").equals(0)) {
        UserPrincipal daemon = Files.getOwner(runtime.directory());
        Path _ = Files.setOwner(path, daemon);
      }
    }
  }

  /**
   * Replaces the file, and keeps the one before. Owner, mode and security label stay, unless the
   * text comes back from a {@link #previous} with fewer readers.
   *
   * @throws IOException the file is as it was, and so is the one before it
   */
  public void put(byte[] text) throws IOException {
    put(text, true);
  }

  /** The same; without {@code keepOld}, {@link #previous} stays as it is. */
  public void put(byte[] text, boolean keepOld) throws IOException {
    byte[] before = Files.exists(file) ? Files.readAllBytes(file) : null;
    if (Arrays.equals(before, text)) {
      return;
    }
    // All that needs room on the disk is written before anything is replaced.
    Path fresh = written(text, wasMorePrivate(text) ? previous() : file);
    try {
      if (before == null) {
        AtomicFile.renameSynced(fresh, file);
      } else if (keepOld) {
        replace(fresh, text, before);
      } else {
        replace(fresh, text);
      }
    } finally {
      boolean _ = Files.deleteIfExists(fresh);
    }
  }

  private boolean wasMorePrivate(byte[] text) throws IOException {
    return Files.isReadable(previous())
        && !Readers.of(previous()).include(Readers.of(file))
        && Arrays.equals(Files.readAllBytes(previous()), text);
  }

  private void replace(Path fresh, byte[] text) throws IOException {
    try {
      AtomicFile.renameSynced(fresh, file);
    } catch (FileSystemException e) {
      // One that is mounted by itself, as into a container, can only be written to.
      boolean _ = Readers.of(fresh).restrict(file);
      overwrite(text);
    }
  }

  private void replace(Path fresh, byte[] text, byte[] before) throws IOException {
    Path old = written(before, file);
    try {
      replace(fresh, text);
      AtomicFile.renameSynced(old, previous());
    } catch (IOException e) {
      try {
        overwrite(before);
      } catch (IOException again) {
        e.addSuppressed(again);
      }
      throw e;
    } finally {
      boolean _ = Files.deleteIfExists(old);
    }
  }

  /**
   * A new file beside ours and like another, with this text; two commands at once have one each.
   */
  private Path written(byte[] text, Path like) throws IOException {
    Path fresh =
        Files.createTempFile(file.toAbsolutePath().getParent(), file.getFileName() + ".", ".new");
    try {
      if (Files.exists(like)) {
        Path _ =
            Files.copy(
                like,
                fresh,
                StandardCopyOption.REPLACE_EXISTING,
                StandardCopyOption.COPY_ATTRIBUTES);
      }
      return Files.write(
          fresh,
          text,
          StandardOpenOption.WRITE,
          StandardOpenOption.TRUNCATE_EXISTING,
          StandardOpenOption.SYNC);
    } catch (IOException e) {
      boolean _ = Files.deleteIfExists(fresh);
      throw e;
    }
  }

  /** Writes over the text that is there, which needs no room for what both have. */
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
