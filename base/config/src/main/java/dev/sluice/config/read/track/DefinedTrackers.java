package dev.sluice.config.read.track;

import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;

/**
 * Holds the tracker blocks that the parser has read so far, by name. A tracker is a script, file,
 * process, program or BFD session that a VRRP instance monitors. A tracker must be defined above
 * the line that refers to it.
 */
public final class DefinedTrackers {
  public final Map<String, VrrpScriptBuilder> scripts = new LinkedHashMap<>();
  public final Map<String, TrackFileBuilder> files = new LinkedHashMap<>();
  public final Map<String, TrackProcessBuilder> processes = new LinkedHashMap<>();
  public final Map<String, TrackProgramBuilder> programs = new LinkedHashMap<>();
  public final Map<String, BfdInstanceBuilder> bfds = new LinkedHashMap<>();

  /**
   * The references to trackers that were not defined at that point, each as the block's keyword, a
   * space and the name.
   */
  public final Set<String> unresolvedReferences = new HashSet<>();
}
