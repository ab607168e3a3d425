package dev.sluice.api.rollout;

import io.avaje.jsonb.Json;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The files behind the active configuration.
 *
 * @param added the names of those that a reload would include in addition
 * @param members empty: there is no block {@code cluster}
 * @param advertises whether there is a VRRP instance
 * @param unicastPeers who gets the adverts; empty: everybody
 * @param keyFile null: no connections are shared
 * @param sites the site of each member, by its name; empty: the block has none
 */
@Json
public record RunningFiles(
    String configFile,
    List<File> files,
    List<String> added,
    Trial trial,
    List<Member> members,
    boolean advertises,
    List<String> unicastPeers,
    @Nullable String keyFile,
    Map<String, String> sites) {

  public RunningFiles {
    // A daemon or an agent may be older than the command.
    sites = sites == null ? Map.of() : sites;
  }

  /** A file by its {@link FileText#name}, as it was read. */
  @Json
  public record File(String name, String checksum) {}

  /** Their checksums by name. */
  public Map<String, String> checksums() {
    Map<String, String> all = new TreeMap<>();
    files.forEach(file -> all.put(file.name, file.checksum));
    return all;
  }

  /** Where the file with this name is. */
  public String path(String name) {
    return name.equals(FileText.MAIN)
        ? configFile
        : Path.of(configFile).resolveSibling(name).toString();
  }

  /** Who has put the configuration on trial. */
  public enum Trial {
    NONE,
    OPERATOR,
    ROLLOUT
  }
}
