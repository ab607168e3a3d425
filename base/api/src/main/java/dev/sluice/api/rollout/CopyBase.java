package dev.sluice.api.rollout;

import io.avaje.jsonb.Json;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What a file from {@code sluice init} or {@code sluice edit} is based on. Every difference between
 * these files and the active configuration has come from another file.
 *
 * @param path the absolute path of the file; the record does not apply to a copy elsewhere
 * @param files the files as they were written, or as they were last applied from that path
 * @param millis when that happened, in milliseconds since the epoch
 * @param applied whether the files have been applied from that path
 * @param checkout where {@code sluice edit} took the files from; null for a file from {@code init}
 */
@Json
public record CopyBase(
    String path, FileSet files, long millis, boolean applied, @Nullable Checkout checkout) {
  /**
   * The director's configuration when {@code sluice edit} began.
   *
   * @param configFile the absolute path of the daemon's main file
   * @param cluster whether the configuration had a {@code cluster} block
   * @param unloaded the names of the files that an include matched, but that were not loaded
   */
  @Json
  public record Checkout(String configFile, boolean cluster, List<String> unloaded) {}
}
