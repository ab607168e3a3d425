package dev.sluice.rollout;

import dev.sluice.api.command.CommandWording;
import dev.sluice.api.rollout.Member;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.stream.Collectors;

/**
 * The command-line options that control a rollout (a configuration change on all directors).
 *
 * @param force whether to override the refusals that allow it, and failed trials (test runs of the
 *     new files)
 * @param skipped the names or addresses of directors to leave out, or the names of sites
 * @param dryRun whether to stop after the checks
 * @param allowedLosses the names or addresses of services that may lose their clients
 * @param watch how much longer the first site stays on trial
 * @param eachSite whether {@code watch} applies to every site in turn
 * @param allowUndo whether the files may undo a change that came from another file
 * @param copies the referenced files that are copied even if they differ or are secret
 * @param wording the wording of the commands that refusals advise
 * @param author the operator, for the directors' histories
 */
public record RolloutOptions(
    boolean force,
    List<String> skipped,
    boolean dryRun,
    List<String> allowedLosses,
    Duration watch,
    boolean eachSite,
    boolean allowUndo,
    List<String> copies,
    CommandWording wording,
    String author) {
  static final RolloutOptions NONE =
      new RolloutOptions(
          false,
          List.of(),
          false,
          List.of(),
          Duration.ZERO,
          false,
          false,
          List.of(),
          CommandWording.PLAIN,
          "");

  /** Returns these options with each skipped site replaced by its directors. */
  public RolloutOptions withSitesExpanded(DirectorSiteMap sites) {
    return withSkipped(sites.expand(skipped));
  }

  RolloutOptions withSkipped(List<String> others) {
    return new RolloutOptions(
        force, others, dryRun, allowedLosses, watch, eachSite, allowUndo, copies, wording, author);
  }

  /** Returns the command line that repeats a rollout for all directors. */
  public String repeat(String command) {
    return command + String.join("", copies.stream().map(" --copy "::concat).toList());
  }

  public boolean skips(Member director) {
    return skipped.stream().anyMatch(word -> matches(word, director));
  }

  static boolean matches(String word, Member director) {
    return word.equals(director.name()) || word.equals(director.address());
  }

  /** Returns the {@code --skip} options that leave these directors out, for use in messages. */
  static String formatSkipOptions(Collection<String> directors) {
    return directors.stream().map(name -> "--skip " + name).collect(Collectors.joining(" "));
  }
}
