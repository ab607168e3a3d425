package dev.sluice.config;

import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.service.VirtualServer;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The result of reading a configuration.
 *
 * @param configuration what would run; usable whenever {@link LoadVerdict#startable()}
 * @param diagnostics in the order of the text, then what concerns the whole
 * @param verdict keepalived's judgement
 * @param positions where the named blocks stand
 * @param onIpvs further complaints where the kernel's IPVS forwards: see {@link #forIpvs}
 * @param text the lines that were read
 */
public record LoadResult(
    Configuration configuration,
    List<Diagnostic> diagnostics,
    LoadVerdict verdict,
    Positions positions,
    List<Diagnostic> onIpvs,
    ConfigText text) {
  /** The code of a service that the kernel's IPVS cannot serve. */
  public static final String UNSERVED_BY_IPVS = "ipvs-unserved";

  /** The code of a {@code cluster} block that lists no address of this machine. */
  public static final String NO_DIRECTOR = "no-director";

  /** The code of the warning that an {@code api} block listens on another director's address. */
  public static final String LISTENS_ELSEWHERE = "listens-elsewhere";

  /** The code of an {@code api} block without a {@code listen} line. */
  public static final String NO_LISTEN = "no-listen";

  /** The code of the warning that the key of connection sync is missing. */
  public static final String NO_SYNC_KEY = "no-sync-key";

  /** The code of a second block of the same service. */
  public static final String DUPLICATE_SERVICE = "duplicate-service";

  /** The code of a line that has no effect there. */
  public static final String IGNORED_BY_IPVS = "ipvs-ignored";

  /** The consequence of {@code no_accept} there. */
  public static final String DROPPED_BEFORE_IPVS =
      "the firewall drops its clients' packets before the kernel's IPVS gets them";

  /** The consequence of {@code match} there. */
  public static final String UNMARKED_FOR_IPVS =
      "the service gets only the packets that the firewall marks";

  /** The code of a track script or check that stays configured, and fails each time. */
  public static final String DEFECTIVE_SCRIPT = "script-defective";

  /** The same of a script that an event starts. */
  public static final String DEFECTIVE_NOTIFY_SCRIPT = "notify-script-defective";

  /** The code of a pattern that does not compile: its check fails each time. */
  public static final String INVALID_REGEX = "not-a-regex";

  /** The code of a script that looks for the daemon by a name that it does not have. */
  public static final String OWN_PROCESS = "own-process";

  /** The code of a script that does not begin with {@code #!}. */
  public static final String NO_INTERPRETER = "script-no-interpreter";

  private static final Set<String> SCRIPT_NOT_RUN =
      Set.of(
          "script-absent",
          "script-not-executable",
          "unsafe-script",
          "no-script-user",
          "no-such-user");

  /**
   * Errors by which all that the file has runs nevertheless: a value is corrected, the same stands
   * there twice, or what is missing is looked for again.
   */
  private static final Set<String> NOTHING_LOST =
      Set.of(
          "advert-interval",
          "ah-master",
          "all-ports",
          "duplicate",
          "duplicate-address",
          "duplicate-member",
          "duplicate-real",
          "extra-words",
          "ha-suspend",
          "hysteresis-too-large",
          "no-method",
          "no-protocol",
          "no-real-server",
          "no-scheduler",
          "nopreempt-master",
          "nopreempt-owner",
          "ops",
          "password-too-long",
          "saved-as",
          "strict",
          "too-many-addresses",
          "too-many-decimals",
          "tracks-itself",
          "unknown-host",
          "weight-ignored");

  /**
   * Errors by which something that the file has does not run; those of {@link #scriptsNotRun()}
   * stand there.
   */
  public List<Diagnostic> losses() {
    return diagnostics.stream()
        .filter(d -> d.severity().compareTo(Diagnostic.Severity.ERROR) >= 0)
        .filter(d -> !NOTHING_LOST.contains(d.code()) && !SCRIPT_NOT_RUN.contains(d.code()))
        .toList();
  }

  /** The first reason why the kernel's IPVS would leave a service's clients unserved. */
  public Optional<Diagnostic> beyondIpvs() {
    return Stream.concat(diagnostics.stream(), onIpvs.stream())
        .filter(d ->
            d.code().equals(UNSERVED_BY_IPVS)
                || d.consequence().equals(DROPPED_BEFORE_IPVS)
                || d.consequence().equals(UNMARKED_FOR_IPVS))
        .findFirst();
  }

  /** Complaints about scripts that the file has and nobody runs. */
  public List<Diagnostic> scriptsNotRun() {
    return diagnostics.stream().filter(d -> SCRIPT_NOT_RUN.contains(d.code())).toList();
  }

  /** Complaints about scripts with Windows line ends or without their interpreter. */
  public List<Diagnostic> defectiveScripts() {
    return diagnostics.stream()
        .filter(d -> d.code().equals(DEFECTIVE_SCRIPT) || d.code().equals(DEFECTIVE_NOTIFY_SCRIPT))
        .toList();
  }

  public LoadResult {
    diagnostics = List.copyOf(diagnostics);
    onIpvs = List.copyOf(onIpvs);
  }

  /** Without further complaints, and without a text. */
  public LoadResult(
      Configuration configuration,
      List<Diagnostic> diagnostics,
      LoadVerdict verdict,
      Positions positions) {
    this(configuration, diagnostics, verdict, positions, List.of(), ConfigText.none());
  }

  /**
   * The result for a director that forwards by the kernel's IPVS: with what that cannot do among
   * the diagnostics. A service that is not served makes the exit status 5.
   */
  public LoadResult forIpvs() {
    boolean unserved = onIpvs.stream().anyMatch(d -> d.code().equals(UNSERVED_BY_IPVS));
    return new LoadResult(
        configuration,
        Stream.concat(diagnostics.stream(), onIpvs.stream()).toList(),
        unserved && verdict.exitStatus() == 0 ? new LoadVerdict(5, verdict.startable()) : verdict,
        positions,
        List.of(),
        text);
  }

  /** The message of {@link #DUPLICATE_SERVICE}. */
  public static String definedTwice(VirtualServer.Key service) {
    return "virtual_server " + service + " is defined twice";
  }

  /** Selects the services that have several blocks in this file, but not in an earlier one. */
  public Predicate<VirtualServer.Key> duplicatedSince(LoadResult earlier) {
    Set<String> messages = duplicateMessages();
    messages.removeAll(earlier.duplicateMessages());
    return service -> messages.contains(definedTwice(service));
  }

  private Set<String> duplicateMessages() {
    return diagnostics.stream()
        .filter(d -> d.code().equals(DUPLICATE_SERVICE))
        .map(Diagnostic::message)
        .collect(Collectors.toCollection(HashSet::new));
  }
}
