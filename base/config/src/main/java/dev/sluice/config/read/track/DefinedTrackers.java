package dev.sluice.config.read.track;

import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;

/** The trackers above the line that is read, by their names. */
public final class DefinedTrackers {
  public final Map<String, ScriptBuilder> scripts = new LinkedHashMap<>();
  public final Map<String, TrackFileBuilder> files = new LinkedHashMap<>();
  public final Map<String, TrackProcessBuilder> processes = new LinkedHashMap<>();
  public final Map<String, ProgramBuilder> programs = new LinkedHashMap<>();
  public final Map<String, BfdBuilder> bfds = new LinkedHashMap<>();

  /** Block and name of what a line asked for and nothing above it defined. */
  public final Set<String> askedTooEarly = new HashSet<>();
}
