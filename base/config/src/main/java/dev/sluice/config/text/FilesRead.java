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
 * The files that one reading of a configuration has opened or looked for, so that a later edit can
 * be noticed. Reading notes their attributes; the first {@link #edited} that finds these unchanged
 * adds a checksum, by which a file that was only touched is told from an edited one. Used by one
 * thread at a time.
 */
public final class FilesRead {
  private final Map<Path, File> files = new LinkedHashMap<>();
  private final Map<Path, String> checksums = new LinkedHashMap<>();
  private final Map<Include, List<Path>> includes = new LinkedHashMap<>();

  private record Include(@Nullable Path directory, String pattern) {}

  private record Stamp(@Nullable Object inode, long size, FileTime modified) {}

  private static final class File {
    /** When it was seen last; null: it is no regular file. */
    @Nullable Stamp stamp;

    /** Of the text that was read; null: not known. */
    @Nullable Long checksum;

    boolean edited;
  }

  /** Nothing was read. */
  public FilesRead() {}

  /** To be called before the file is read, so that an edit meanwhile counts. */
  void opening(Path path) {
    var file = new File();
    file.stamp = stamp(path);
    files.putIfAbsent(path, file);
  }

  /** Whether the file was opened, by whatever name. */
  boolean contains(Path path) {
    Stamp wanted = stamp(path);
    return files.containsKey(path)
        || (wanted != null && files.values().stream().anyMatch(file -> wanted.equals(file.stamp)));
  }

  void matched(@Nullable Path directory, String pattern, List<Path> matches) {
    includes.putIfAbsent(new Include(directory, pattern), matches);
  }

  /** The files that have other contents now, are gone, or would be included in addition. */
  public List<Path> edited() {
    Set<Path> edited = new LinkedHashSet<>();
    files.forEach((path, file) -> {
      if (isEdited(path, file)) {
        edited.add(path);
      }
    });
    edited.addAll(newMatches());
    return List.copyOf(edited);
  }

  /** Notes the checksum of a part of the configuration, whose text is in {@code content}. */
  void fingerprint(Path path, Path content) {
    Long sum = Files.isRegularFile(content) ? checksum(content) : null;
    if (sum != null) {
      checksums.putIfAbsent(path, HexFormat.of().toHexDigits(sum.intValue()));
    }
  }

  /** The checksums of the first file and the included ones; from any thread. */
  public Map<Path, String> checksums() {
    return Collections.unmodifiableMap(checksums);
  }

  /** The files that would be included in addition. */
  public List<Path> newMatches() {
    Set<Path> added = new LinkedHashSet<>();
    includes.forEach((include, before) -> {
      Set<Path> known = Set.copyOf(before);
      Includes.matches(include.directory, include.pattern).stream()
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

  /** Null: the file cannot be read. */
  private static @Nullable Long checksum(Path path) {
    try (var in = new CheckedInputStream(Files.newInputStream(path), new CRC32C())) {
      return in.transferTo(OutputStream.nullOutputStream()) << 32 | in.getChecksum().getValue();
    } catch (IOException _) {
      return null;
    }
  }
}
