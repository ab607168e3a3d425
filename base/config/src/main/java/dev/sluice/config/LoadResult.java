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
 * The result of parsing a configuration: the model, the diagnostics and the source positions. The
 * constants are the diagnostic codes and texts that other modules match on.
 *
 * @param configuration the parsed configuration, which is usable if {@link LoadVerdict#startable()}
 * @param diagnostics the diagnostics in the order of the text, followed by those about the whole
 *     configuration
 * @param verdict how keepalived would rate the file
 * @param positions the locations of the named blocks
 * @param onIpvs additional diagnostics that apply only if the kernel's IPVS is the data plane; see
 *     {@link #forIpvs}
 * @param text the lines that were read
 */
public record LoadResult(
    Configuration configuration,
    List<Diagnostic> diagnostics,
    LoadVerdict verdict,
    BlockPositions positions,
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

  /** The code of a line that has no effect with the IPVS data plane. */
  public static final String IGNORED_BY_IPVS = "ipvs-ignored";

  /** The consequence of {@code no_accept} with the IPVS data plane. */
  public static final String DROPPED_BEFORE_IPVS =
      "the firewall drops its clients' packets before the kernel's IPVS gets them";

  /** The consequence of {@code match} with the IPVS data plane. */
  public static final String UNMARKED_FOR_IPVS =
      "the service gets only the packets that the firewall marks";

  /** The code of a track script or check that stays configured, and fails each time. */
  public static final String DEFECTIVE_SCRIPT = "script-defective";

  /** The code of a notify script that stays configured, and fails each time. */
  public static final String DEFECTIVE_NOTIFY_SCRIPT = "notify-script-defective";

  /** The code of a pattern that does not compile: its check fails each time. */
  public static final String INVALID_REGEX = "not-a-regex";

  /** The code of {@code allow} and {@code deny} lists that do not fit into the data plane. */
  public static final String ACCESS_LISTS_TOO_LONG = "access-lists-too-long";

  /** The code of a service that is meant to admit some clients, and admits none. */
  public static final String NOBODY_ALLOWED = "nobody-allowed";

  /** The code of a service to which {@link AccessListKeeper} has given its previous lines. */
  public static final String ACCESS_LIST_KEPT = "access-list-kept";

  /** The code of a script that looks for the daemon by a name that it does not have. */
  public static final String OWN_PROCESS = "own-process";

  /** The code of a script that does not begin with {@code #!}. */
  public static final String NO_INTERPRETER = "script-no-interpreter";

  /** The code of a main file, or of services, above a limit on size or memory. */
  public static final String TOO_LARGE = "too-large";

  /** The code of an included file that is skipped because of a limit. */
  public static final String INCLUDE_TOO_LARGE = "include-too-large";

  /** The codes of the limits in docs/reference/limits.md. */
  public static final Set<String> LIMIT_CODES =
      Set.of(
          TOO_LARGE,
          INCLUDE_TOO_LARGE,
          "line-too-long",
          "expansion-too-long",
          "expansion-too-deep",
          "too-many-lines");

  private static final Set<String> SCRIPT_NOT_RUN =
      Set.of(
          "script-absent",
          "script-not-executable",
          "unsafe-script",
          "no-script-user",
          "no-such-user");

  /**
   * The codes of errors that do not drop anything from the configuration: a value is corrected, an
   * item is a duplicate, or a missing item is looked up again later.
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
   * Returns the errors that keep a part of the file from running, except those that {@link
   * #scriptsNotRun()} returns.
   */
  public List<Diagnostic> losses() {
    return diagnostics.stream()
        .filter(d -> d.severity().compareTo(Diagnostic.Severity.ERROR) >= 0)
        .filter(d -> !NOTHING_LOST.contains(d.code()) && !SCRIPT_NOT_RUN.contains(d.code()))
        .toList();
  }

  /**
   * Returns the first diagnostic which says that the kernel's IPVS would leave a service's clients
   * unserved.
   */
  public Optional<Diagnostic> firstIpvsLimitation() {
    return Stream.concat(diagnostics.stream(), onIpvs.stream())
        .filter(d ->
            d.code().equals(UNSERVED_BY_IPVS)
                || d.consequence().equals(DROPPED_BEFORE_IPVS)
                || d.consequence().equals(UNMARKED_FOR_IPVS))
        .findFirst();
  }

  /**
   * Returns the diagnostics about configured scripts that will not be run, because they are
   * missing, unsafe or have no valid user.
   */
  public List<Diagnostic> scriptsNotRun() {
    return diagnostics.stream().filter(d -> SCRIPT_NOT_RUN.contains(d.code())).toList();
  }

  /** Returns the first error about a limit. Such a file must not replace a working one. */
  public Optional<Diagnostic> exceededLimit() {
    return diagnostics.stream().filter(d -> LIMIT_CODES.contains(d.code())).findFirst();
  }

  /** Returns the first error of a service that has kept its previous access lists. */
  public Optional<Diagnostic> keptAccessList() {
    return diagnostics.stream().filter(d -> d.code().equals(ACCESS_LIST_KEPT)).findFirst();
  }

  /** Returns the first fault that is known to hide clients who are to be denied. */
  public Optional<AccessListGaps.Gap> unreadableDeny() {
    return text.accessListGaps().values().stream()
        .flatMap(service -> service.gaps().stream())
        .filter(gap -> gap.kind() == AccessListGaps.Kind.DENY)
        .findFirst();
  }

  /** Returns the program that a diagnostic reports as missing or not executable, if it does. */
  public static Optional<String> missingProgram(Diagnostic d) {
    return Optional.ofNullable(d.subject()).filter(_ -> SCRIPT_NOT_RUN.contains(d.code()));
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

  /** Creates a result without IPVS diagnostics and without the configuration's text. */
  public LoadResult(
      Configuration configuration,
      List<Diagnostic> diagnostics,
      LoadVerdict verdict,
      BlockPositions positions) {
    this(configuration, diagnostics, verdict, positions, List.of(), ConfigText.none());
  }

  /**
   * Returns this result for a director that forwards with the kernel's IPVS. The IPVS diagnostics
   * are appended to the others, and a service that IPVS cannot serve turns the exit status 0 into
   * 5.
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

  /**
   * Returns a predicate that matches the services which are defined twice in this file, but were
   * not in the earlier one.
   */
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
