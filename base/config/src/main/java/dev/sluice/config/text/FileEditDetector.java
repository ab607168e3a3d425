package dev.sluice.config.text;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.nio.file.attribute.FileTime;
import java.util.Collections;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.zip.CRC32C;
import java.util.zip.CheckedInputStream;
import org.jspecify.annotations.Nullable;

/**
 * Records the files that one parse has opened or searched for, so that later edits can be detected.
 *
 * <p>The parse stores each file's inode, size and modification time. The first call of {@link
 * #edited} that finds these unchanged adds a checksum, which later distinguishes a touched file
 * from an edited one. After the parse, any thread may call {@link #edited}.
 */
public final class FileEditDetector {
  private final Map<Path, File> files = new LinkedHashMap<>();
  private final Map<Path, String> checksums = new LinkedHashMap<>();
  private final Map<Include, List<Path>> includes = new LinkedHashMap<>();

  private record Include(@Nullable Path directory, String pattern) {}

  private record Stamp(@Nullable Object inode, long size, FileTime modified) {}

  private static final class File {
    /** The metadata at the latest scan, or null if the path was not a regular file. */
    @Nullable Stamp stamp;

    /** The checksum of the text that was parsed, or null if it is unknown. */
    @Nullable Long checksum;

    boolean edited;
  }

  /** Creates an empty record. */
  public FileEditDetector() {}

  /**
   * Records a file's metadata. Call this before reading the file, so that a concurrent edit is
   * detected.
   */
  void opening(Path path) {
    var file = new File();
    file.stamp = stamp(path);
    files.putIfAbsent(path, file);
  }

  /** Returns whether the file was opened, under this or any other path. */
  boolean contains(Path path) {
    Stamp wanted = stamp(path);
    return files.containsKey(path)
        || (wanted != null && files.values().stream().anyMatch(file -> wanted.equals(file.stamp)));
  }

  void matched(@Nullable Path directory, String pattern, List<Path> matches) {
    includes.putIfAbsent(new Include(directory, pattern), matches);
  }

  /**
   * Returns the files that have changed or disappeared since the parse, and those that an include
   * pattern newly matches.
   */
  public synchronized List<Path> edited() {
    Set<Path> edited = new LinkedHashSet<>();
    files.forEach((path, file) -> {
      if (isEdited(path, file)) {
        edited.add(path);
      }
    });
    edited.addAll(newMatches());
    return List.copyOf(edited);
  }

  /** Records the checksum of the file {@code content} under the name {@code path}. */
  void fingerprint(Path path, Path content) {
    Long sum = Files.isRegularFile(content) ? checksum(content) : null;
    if (sum != null) {
      checksums.putIfAbsent(path, HexFormat.of().toHexDigits(sum.intValue()));
    }
  }

  /**
   * Returns the checksums of the main file and the included files. Any thread may call this method.
   */
  public Map<Path, String> checksums() {
    return Collections.unmodifiableMap(checksums);
  }

  /** Returns the files that an include pattern matches now, but did not match during the parse. */
  public List<Path> newMatches() {
    Set<Path> added = new LinkedHashSet<>();
    includes.forEach((include, before) -> {
      Set<Path> known = Set.copyOf(before);
      IncludeFiles.matches(include.directory, include.pattern).stream()
          .filter(path -> !known.contains(path))
          .forEach(added::add);
    });
    return List.copyOf(added);
  }

  private static boolean isEdited(Path path, File file) {
    Stamp now = stamp(path);
    if (!Objects.equals(now, file.stamp)) {
      file.stamp = now;
      file.edited = now == null || file.checksum == null || !file.checksum.equals(checksum(path));
    } else if (now != null && !file.edited && file.checksum == null) {
      Long checksum = checksum(path);
      file.checksum = now.equals(stamp(path)) ? checksum : null;
    }
    return file.edited;
  }

  private static @Nullable Stamp stamp(Path path) {
    try {
      BasicFileAttributes is = Files.readAttributes(path, BasicFileAttributes.class);
      return is.isRegularFile() ? new Stamp(is.fileKey(), is.size(), is.lastModifiedTime()) : null;
    } catch (IOException _) {
      return null;
    }
  }

  /**
   * Returns the file's length in the upper 32 bits and its CRC-32C in the lower ones, or null if it
   * cannot be read or is too large to be a part of a configuration.
   */
  private static @Nullable Long checksum(Path path) {
    if (path.toFile().length() > ExpansionLimits.MAX_FILE_BYTES) {
      return null;
    }
    try (var in = new CheckedInputStream(Files.newInputStream(path), new CRC32C())) {
      return in.transferTo(OutputStream.nullOutputStream()) << 32 | in.getChecksum().getValue();
    } catch (IOException _) {
      return null;
    }
  }
}
