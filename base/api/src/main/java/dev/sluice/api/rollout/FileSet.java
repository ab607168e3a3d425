package dev.sluice.api.rollout;

import io.avaje.jsonb.Json;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** A configuration file and all that it includes. */
@Json
public record FileSet(List<FileText> files) {
  /** Their checksums by name. */
  public Map<String, String> checksums() {
    Map<String, String> all = new TreeMap<>();
    files.forEach(file -> all.put(file.name(), file.checksum()));
    return all;
  }
}
