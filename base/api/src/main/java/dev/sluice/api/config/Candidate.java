package dev.sluice.api.config;

import dev.sluice.api.RuntimeDir;
import io.avaje.jsonb.Json;
import java.nio.file.Path;

/**
 * A configuration that may take the place of the daemon's.
 *
 * @param content the name of the file in the runtime directory that has its text: whoever can write
 *     there may choose the configuration
 * @param name the path by which people know it
 */
@Json
public record Candidate(String content, String name) {
  private static final String ROLLOUT = "candidate-all";

  /** That of {@code apply --all}, which runs once at a time and brings the included files along. */
  public static Candidate ofRollout(String name) {
    return new Candidate(ROLLOUT, name);
  }

  /** Whether it is {@link #ofRollout}. */
  public boolean rollsOut() {
    return content.equals(ROLLOUT);
  }

  /** The file with its text. */
  public Path file(RuntimeDir runtime) {
    return runtime.directory().resolve(content);
  }

  /** Stands for {@code /} to its includes, if it brings its own. */
  public Path includes(RuntimeDir runtime) {
    return runtime.directory().resolve(rollsOut() ? "candidate-includes" : content + "-includes");
  }

  /**
   * Demands a file directly in the runtime directory.
   *
   * @throws IllegalArgumentException it may be another one
   */
  public Candidate {
    if (content == null || name == null || !content.matches("candidate-[0-9a-z]+")) {
      throw new IllegalArgumentException("'" + content + "' is not a name of a candidate");
    }
  }
}
