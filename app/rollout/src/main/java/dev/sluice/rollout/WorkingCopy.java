package dev.sluice.rollout;

import dev.sluice.api.ApiJson;
import dev.sluice.api.rollout.CopyBase;
import dev.sluice.api.rollout.FileSet;
import dev.sluice.api.rollout.FileText;
import dev.sluice.api.rollout.Readers;
import dev.sluice.linux.FileError;
import dev.sluice.linux.process.DaemonUser;
import dev.sluice.linux.state.AtomicFile;
import dev.sluice.linux.state.StateFileChecksum;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A configuration file that {@code sluice init} or {@code sluice edit} has written for the
 * operator. Its {@link CopyBase} is kept beside it in {@code .sluice}, because the operator's host
 * need not be a director.
 *
 * @param file the main file, as the operator has named it
 */
public record WorkingCopy(Path file, CopyBase base) {
  /** Returns the working copy at this path, or empty for any other file. */
  public static Optional<WorkingCopy> at(Path file) {
    try {
      FileError.requireRegularFile(baseFile(file));
      CopyBase base =
          ApiJson.from(
              CopyBase.class, StateFileChecksum.JSON.verify(Files.readString(baseFile(file))));
      return file.toRealPath().toString().equals(base.path())
          ? Optional.of(new WorkingCopy(file, base))
          : Optional.empty();
    } catch (IOException | RuntimeException _) {
      return Optional.empty();
    }
  }

  /** Records that {@code sluice init} has just written this text. */
  public static void onInit(Path file, byte[] text) throws IOException {
    var _ = create(file, new FileSet(List.of(FileText.of(FileText.MAIN, text, false))), null);
  }

  static WorkingCopy create(Path file, FileSet files, CopyBase.@Nullable Checkout checkout)
      throws IOException {
    var base =
        new CopyBase(
            file.toRealPath().toString(), files, System.currentTimeMillis(), false, checkout);
    store(file, base);
    return new WorkingCopy(file, base);
  }

  /** Updates the base after an {@code apply} on one director, which installs no includes. */
  public void onMainFileApplied(byte[] text, Consumer<String> warn) {
    Readers readers = base.files().find(FileText.MAIN).map(FileText::readers).orElse(Readers.OWNER);
    Stream<FileText> includes =
        base.files().files().stream().filter(f -> !f.name().equals(FileText.MAIN));
    onApplied(
        new FileSet(
            Stream.concat(Stream.of(FileText.of(FileText.MAIN, text, readers)), includes).toList()),
        warn);
  }

  /** Makes the files that have just become active the new base. */
  public void onApplied(FileSet files, Consumer<String> warn) {
    try {
      store(
          file,
          new CopyBase(base.path(), files, System.currentTimeMillis(), true, base.checkout()));
    } catch (IOException e) {
      warn.accept(
          "warning: cannot write %s: %s; the next change of %s may need --allow-undo"
              .formatted(baseFile(file), FileError.reason(e), file));
    }
  }

  private static void store(Path file, CopyBase base) throws IOException {
    try (var _ = DaemonUser.at(file)) {
      AtomicFile.createFolderOf(baseFile(file));
      // The base holds the text of every included file, even of one that is kept out of git.
      AtomicFile.writeSynced(
          baseFile(file).resolveSibling(".gitignore"), new byte[] {'*', '\n'}, "rw-r--r--");
      AtomicFile.writeSynced(
          baseFile(file),
          StateFileChecksum.JSON.add(ApiJson.toJson(base)).getBytes(StandardCharsets.UTF_8),
          "rw-------");
    }
  }

  private static Path baseFile(Path file) {
    return file.resolveSibling(".sluice/." + file.getFileName() + ".base");
  }
}
