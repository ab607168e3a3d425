package dev.sluice.config.read.track;

import dev.sluice.config.model.track.TrackFile;
import dev.sluice.config.text.TextSpan;
import org.jspecify.annotations.Nullable;

/** {@code track_file} while it is read. */
public final class TrackFileBuilder {
  public final String name;
  final TextSpan at;
  public @Nullable String file;
  public int weight = 1;
  public boolean reverse;
  @Nullable Integer initialValue;
  boolean overwrite;
  public boolean used;

  TrackFileBuilder(String name, TextSpan at) {
    this.name = name;
    this.at = at;
  }

  public TrackFile build() {
    return new TrackFile(name, file == null ? "" : file, weight, reverse, initialValue, overwrite);
  }
}
