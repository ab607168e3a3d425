package dev.sluice.api.rollout;

import io.avaje.jsonb.Json;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * Describes the files from which a daemon loaded its active configuration, and the cluster settings
 * in them. {@code apply --all} requests this first, to learn which directors exist and which files
 * each one runs.
 *
 * @param added the names of further files that a reload would include
 * @param members the directors of the {@code cluster} block; empty if there is no such block
 * @param advertises whether the configuration has a VRRP instance
 * @param unicastPeers the peers that get the VRRP adverts; empty for multicast
 * @param keyFile the key file of connection sync; null without connection sync
 * @param sites the site of each member, by the member's name; empty if the block names no sites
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

  /**
   * The name (as in {@link FileText#name}) of a loaded file, and its checksum at the time of
   * loading.
   */
  @Json
  public record File(String name, String checksum) {}

  /** Returns the checksum of each file, by the file's name. */
  public Map<String, String> checksums() {
    Map<String, String> all = new TreeMap<>();
    files.forEach(file -> all.put(file.name, file.checksum));
    return all;
  }

  /** Returns whether the file with this name is the key of connection sync. */
  public boolean isKey(String name) {
    return path(name).equals(keyFile);
  }

  /** Returns the path of the file with this name on the director's host. */
  public String path(String name) {
    return name.equals(FileText.MAIN)
        ? configFile
        : Path.of(configFile).resolveSibling(name).toString();
  }

  /** Who has put the configuration on trial, so that it is rolled back unless it is confirmed. */
  public enum Trial {
    NONE,
    OPERATOR,
    ROLLOUT
  }
}
