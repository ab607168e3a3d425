package dev.sluice.api.config;

import dev.sluice.api.RuntimeDir;
import io.avaje.jsonb.Json;
import java.nio.file.Path;

/**
 * Refers to a new configuration that a command wants the daemon to compare, preview or apply. The
 * text does not travel over the control socket: the command writes it to a file in the runtime
 * directory. Therefore only users who can write to that directory can choose the configuration.
 *
 * @param content the name of the file in the runtime directory that contains the text
 * @param name the path under which the user knows the configuration
 */
@Json
public record Candidate(String content, String name) {
  private static final String ROLLOUT = "candidate-all";

  /**
   * The name of the candidate of {@code rollback --all}. It identifies a rollback to the daemons
   * and in stored revisions, so it must not be reworded.
   */
  public static final String PREVIOUS = "the previous configuration";

  private static final String STORED = "configuration ";

  /** Returns the name of the candidate of a rollback to this stored revision. */
  public static String nameOfRevision(long number) {
    return STORED + number;
  }

  /** Returns whether a candidate with this name is that of a rollback, and no operator's file. */
  public static boolean isRollback(String name) {
    return name.equals(PREVIOUS) || name.startsWith(STORED);
  }

  /**
   * Returns the candidate of {@code apply --all}. Only one such command runs at a time, and it
   * supplies the included files too.
   */
  public static Candidate ofRollout(String name) {
    return new Candidate(ROLLOUT, name);
  }

  /** Returns whether this is the candidate of {@code apply --all} (see {@link #ofRollout}). */
  public boolean rollsOut() {
    return content.equals(ROLLOUT);
  }

  /** Returns the file that contains the candidate's text. */
  public Path file(RuntimeDir runtime) {
    return runtime.directory().resolve(content);
  }

  /**
   * Returns the directory that replaces {@code /} when includes are resolved, if the candidate
   * comes with its own included files.
   */
  public Path includes(RuntimeDir runtime) {
    return runtime.directory().resolve(rollsOut() ? "candidate-includes" : content + "-includes");
  }

  /**
   * Checks that {@code content} names a candidate file directly in the runtime directory.
   *
   * @throws IllegalArgumentException if {@code content} could name any other file
   */
  public Candidate {
    if (content == null || name == null || !content.matches("candidate-[0-9a-z]+")) {
      throw new IllegalArgumentException("'" + content + "' is not a name of a candidate");
    }
  }
}
