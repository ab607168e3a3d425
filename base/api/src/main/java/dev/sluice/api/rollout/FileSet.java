package dev.sluice.api.rollout;

import io.avaje.jsonb.Json;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;

/**
 * The contents of a configuration file and of all files that it includes. {@code apply --all} sends
 * such a set to each director, and stores the previous set for a rollback.
 */
@Json
public record FileSet(List<FileText> files) {
  /** Returns the checksum of each file, by the file's name. */
  public Map<String, String> checksums() {
    Map<String, String> all = new TreeMap<>();
    files.forEach(file -> all.put(file.name(), file.checksum()));
    return all;
  }

  /** Returns the set with the names that the files have beside this main file. */
  public FileSet namedFor(Path main) {
    return new FileSet(
        files.stream()
            .map(f ->
                new FileText(
                    FileText.nameOf(Path.of(f.name()), main), f.base64(), f.secret(), f.group()))
            .toList());
  }

  /** Returns the file with this name, if the set has it. */
  public Optional<FileText> find(String name) {
    return files.stream().filter(file -> file.name().equals(name)).findFirst();
  }
}
