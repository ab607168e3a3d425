package dev.sluice.cli.config;

import dev.sluice.api.ApiJson;
import dev.sluice.api.ExitCode;
import dev.sluice.api.command.CommandException;
import dev.sluice.api.command.CommandWording;
import dev.sluice.api.rollout.Member;
import dev.sluice.api.rollout.RolloutAnswer;
import dev.sluice.api.rollout.RolloutResult;
import dev.sluice.api.rollout.RunningFiles;
import dev.sluice.api.rollout.Step;
import dev.sluice.api.rollout.StoredRevision;
import dev.sluice.cli.command.Declare;
import dev.sluice.cli.command.DurationParser;
import dev.sluice.cli.command.InterruptionNotice;
import dev.sluice.cli.command.OptionParsers;
import dev.sluice.cli.command.OutputFormat;
import dev.sluice.cli.command.ProcessCommandLine;
import dev.sluice.cli.command.Subcommand;
import dev.sluice.cli.command.Terminal;
import dev.sluice.config.ConfigEnvironment;
import dev.sluice.daemon.process.RuntimeDirCheck;
import dev.sluice.linux.UnixAccounts;
import dev.sluice.rollout.AgentProcessSession;
import dev.sluice.rollout.CatchUpPlan;
import dev.sluice.rollout.DirectorSiteMap;
import dev.sluice.rollout.RolloutAgent;
import dev.sluice.rollout.RolloutAgentSession;
import dev.sluice.rollout.RolloutClock;
import dev.sluice.rollout.RolloutCoordinator;
import dev.sluice.rollout.RolloutFileOrigin;
import dev.sluice.rollout.RolloutGoal;
import dev.sluice.rollout.RolloutOptions;
import dev.sluice.rollout.RolloutSessionPool;
import dev.sluice.rollout.RolloutSourceFile;
import dev.sluice.rollout.SshLogin;
import dev.sluice.rollout.WorkingCopy;
import java.io.PrintStream;
import java.net.InetAddress;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParseResult;

/**
 * The command-line front end of {@code sluice apply --all}, {@code apply --from} and {@code
 * rollback --all}. It declares and reads their options, builds the commands that start an agent on
 * each director (locally or through ssh), runs the {@link RolloutCoordinator}, and prints the
 * result.
 */
public record RolloutCall(ParseResult line, Subcommand.Context context) {

  /** Begins the description of an option that needs {@code --all}. */
  public static final String WITH_ALL = "with --all: ";

  private static final int MAX_UNVERIFIED_SHOWN = 10;
  private static final Duration MAX_WATCH = Duration.ofHours(24);

  /** Declares {@code --all} and its options. */
  public static void declare(CommandSpec spec, boolean hasLocalDryRun) {
    Declare.flag(spec, "--all", "change every director of the cluster block, through ssh");
    declareSharedOptions(spec, WITH_ALL, hasLocalDryRun);
  }

  /**
   * Declares the options of every rollout.
   *
   * @param condition {@link #WITH_ALL}, or nothing for a command that always changes all directors
   */
  public static void declareSharedOptions(
      CommandSpec spec, String condition, boolean hasLocalDryRun) {
    declareLoginOptions(spec, condition);
    Declare.values(
        spec,
        "--skip",
        "NAME",
        condition
            + "leave out a site, or a director that is unreachable, stopped or has a full"
            + " disk, and keep every other safeguard; may be repeated");
    Declare.flag(
        spec,
        "--dry-run",
        (hasLocalDryRun ? "" : condition)
            + "only show each director's changes, the connections that would break,"
            + " the clients of removed services, and all refusals");
  }

  /** Declares the options that choose how the other directors are reached. */
  public static void declareLoginOptions(CommandSpec spec, String condition) {
    Declare.value(
        spec,
        "--ssh",
        "COMMAND",
        condition + "use this instead of ssh, such as 'ssh -l admin -p 2222'");
    Declare.flag(
        spec,
        "--sudo",
        condition
            + "run sluice on the directors with 'sudo -n'; under sudo, it is needed only with --ssh");
  }

  /**
   * Declares the options that only {@code apply} has, because lost clients do not stop a rollback.
   */
  public static void declareClientOptions(CommandSpec spec, String condition) {
    Declare.values(
        spec,
        "--allow-loss",
        "SERVICE",
        condition
            + "accept that this service, such as web or 192.0.2.10:80, loses its"
            + " clients or, if it is new, has no working server yet, and keep every other safeguard; may be repeated");
    Declare.value(
        spec,
        "--watch",
        "DURATION",
        condition
            + "keep the first site, or the only one, on trial for this much longer,"
            + " such as 2m");
    Declare.flag(spec, "--each-site", "with --watch: hold after every site, not only the first");
  }

  /** Declares the options for the operator's files, which a rollback does not have. */
  public static void declareFileOptions(CommandSpec spec, String condition) {
    Declare.flag(
        spec,
        "--allow-undo",
        "accept that the file undoes a later change, and keep every other safeguard");
    Declare.values(
        spec,
        "--copy",
        "FILE",
        condition
            + "copy this script, certificate, key, token or list to every director, even if it differs there; may be repeated");
  }

  /**
   * Returns whether the command line has {@code --all}, or {@code --from}, which implies it. Throws
   * a usage error for options that need {@code --all} but lack it.
   */
  public boolean isRequested() {
    boolean all = line.hasMatchedOption("--all") || line.hasMatchedOption("--from");
    if (!all && (line.hasMatchedOption("--ssh") || line.hasMatchedOption("--sudo"))) {
      throw CommandException.usage("--ssh and --sudo need --all");
    }
    for (String option : List.of("--skip", "--allow-loss", "--watch", "--copy")) {
      if (!all && line.hasMatchedOption(option)) {
        throw CommandException.usage(option + " needs --all");
      }
    }
    validateOptions();
    return all;
  }

  /** Throws a usage error for an invalid option. */
  public void validateOptions() {
    if (line.hasMatchedOption("--each-site") && !line.hasMatchedOption("--watch")) {
      throw CommandException.usage("--each-site needs --watch, as in --watch 5m --each-site");
    }
    if (line.matchedOptionValue("--ssh", "ssh").isBlank()) {
      throw CommandException.usage("--ssh needs a command, such as 'ssh -l admin'");
    }
    line.matchedOptionValue("--copy", List.<String>of())
        .forEach(file -> OptionParsers.pathAsGiven("--copy", file));
    var _ = watch(); // Validate --watch early, so that a bad value is always a usage error.
  }

  /** Applies a file on every director that its cluster block names, and returns the exit status. */
  public int apply(Path file) {
    return exitStatus(rollOut(file));
  }

  RolloutAnswer rollOut(Path file) {
    var source = RolloutSourceFile.read(file);
    String local =
        source.members().stream().filter(this::isLocal).map(Member::name).findFirst().orElse(null);
    RolloutGoal goal =
        source.goal().from(RolloutFileOrigin.ofFiles(local, file, source.goal().files()));
    RolloutAnswer outcome = run(goal, source.members(), source.sites(), options(), null);
    if (outcome.result() == RolloutResult.DONE) {
      WorkingCopy.at(file)
          .ifPresent(
              copy -> copy.onApplied(source.goal().files(), context.terminal().err()::println));
    }
    return outcome;
  }

  /**
   * Fetches the files that a peer runs, rolls them out to bring this director up to date, and
   * returns the exit status.
   */
  public int catchUp(String peer) {
    List<Member> block = localState("").running().members();
    Member self =
        block.stream()
            .filter(this::isLocal)
            .findFirst()
            .orElseThrow(() ->
                CommandException.failed(
                    "the active file has no cluster block that names this director; run '"
                        + login().wording().command("sluice apply FILE --all")
                        + "' on "
                        + peer
                        + ", with its own file"));
    var plan = CatchUpPlan.from(peer, self, block, this::connect, options());
    return exitStatus(run(plan.goal(), plan.members(), plan.sites(), plan.options(), null));
  }

  /**
   * Undoes the last {@link #apply}, and returns the exit status.
   *
   * @param file a file whose cluster block names the directors, or null to ask the local daemon
   */
  public int rollback(@Nullable Path file) {
    if (file != null) {
      var source = RolloutSourceFile.read(file);
      return exitStatus(
          run(new RolloutGoal.Rollback(), source.members(), source.sites(), options(), file));
    }
    String hint =
        "; '%s' takes the directors from a file"
            .formatted(login().wording().command("sluice rollback --all FILE"));
    Step.State state = localState(hint);
    List<Member> members =
        state.last() == null ? state.running().members() : state.last().members();
    if (members.isEmpty()) {
      throw CommandException.failed(state.running().configFile() + " has no cluster block" + hint);
    }
    return exitStatus(
        run(
            new RolloutGoal.Rollback(),
            members,
            DirectorSiteMap.of(members, state.running().sites()),
            options(),
            null));
  }

  /** Gives all directors a stored configuration of this director, and returns the exit status. */
  public int restore(long id) {
    RolloutSourceFile source;
    try (var session = connectLocally()) {
      RunningFiles running = session.request(Step.Plain.LOOK, Step.State.class).running();
      Member self =
          running.members().stream()
              .filter(this::isLocal)
              .findFirst()
              .orElseThrow(() ->
                  CommandException.failed(
                      running.configFile() + " has no cluster block; leave --all out"));
      var target = session.request(new Step.ReadRevision(id), StoredRevision.Target.class);
      try (var _ = RuntimeDirCheck.actAsDaemon(context.runtime())) {
        source = RolloutSourceFile.stored(target, running, self.name(), options().force());
      }
    }
    return exitStatus(run(source.goal(), source.members(), source.sites(), options(), null));
  }

  private RolloutOptions options() {
    return new RolloutOptions(
        line.hasMatchedOption("--force"),
        names("--skip"),
        line.hasMatchedOption("--dry-run"),
        names("--allow-loss"),
        watch(),
        line.hasMatchedOption("--each-site"),
        line.hasMatchedOption("--allow-undo"),
        line.matchedOptionValue("--copy", List.of()),
        OutputFormat.of(line) == OutputFormat.JSON ? CommandWording.PLAIN : login().wording(),
        context.terminal().user());
  }

  private List<String> names(String option) {
    return line.matchedOptionValue(option, List.<String>of()).stream()
        .flatMap(names -> Stream.of(names.split(",", -1)))
        .toList();
  }

  private Duration watch() {
    String text = line.matchedOptionValue("--watch", "0s");
    Duration watch = Duration.ofNanos(DurationParser.nanos("--watch", text));
    if (watch.compareTo(MAX_WATCH) > 0) {
      throw CommandException.usage("--watch '" + text + "' is too long: expected 24h or less");
    }
    return watch;
  }

  private Step.State localState(String hint) {
    try (var session = connectLocally()) {
      return session.request(
          options().dryRun() ? Step.Plain.LOOK : Step.Plain.OPEN, Step.State.class);
    } catch (CommandException e) {
      throw CommandException.failed(
          e.getMessage() + (e.exitCode() == RolloutAgent.BUSY ? "" : hint));
    }
  }

  private RolloutAnswer run(
      RolloutGoal goal,
      List<Member> members,
      DirectorSiteMap sites,
      RolloutOptions options,
      @Nullable Path rollbackFile) {
    // A host that is not a director knows the directors only from the file.
    String file = rollbackFile == null ? "" : " " + rollbackFile;
    String repeat = options.repeat(login().wording().rollout(goal.command()) + file);
    Terminal terminal = context.terminal();
    boolean json = OutputFormat.of(line) == OutputFormat.JSON;
    PrintStream out = json ? terminal.err() : terminal.out();
    var rollout =
        new RolloutCoordinator(
            goal,
            members,
            sites,
            this::connect,
            RolloutClock.SYSTEM,
            options,
            out::println,
            terminal.err()::println);
    // An interruption needs no undoing, because the agents revert their trials when this process
    // ends.
    RolloutAnswer outcome =
        InterruptionNotice.during(
            terminal, () -> rollout.interruptionMessage(repeat), rollout::run);
    String summary = summary(goal, outcome, rollout, repeat);
    if (json) {
      terminal.out().println(ApiJson.toJson(outcome));
    } else if (outcome.result() == RolloutResult.DONE
        || outcome.result() == RolloutResult.POSSIBLE) {
      outcome.unverified().stream()
          .limit(MAX_UNVERIFIED_SHOWN)
          .flatMap(String::lines)
          .forEach(out::println);
      if (outcome.unverified().size() > MAX_UNVERIFIED_SHOWN) {
        out.println(
            "and "
                + (outcome.unverified().size() - MAX_UNVERIFIED_SHOWN)
                + " more are not verified; --json lists all");
      }
      out.println(summary);
      outcome.reasons().forEach(reason -> out.println("overridden by --force: " + reason));
    } else {
      terminal.printError(summary);
      outcome.reasons().forEach(reason -> terminal.err().println("  " + reason));
    }
    return outcome;
  }

  static int exitStatus(RolloutAnswer outcome) {
    return switch (outcome.result()) {
      case DONE, POSSIBLE -> ExitCode.OK;
      case REFUSED, INCOMPLETE, UNRECOGNIZED -> ExitCode.FAILED;
      case ROLLED_BACK, NOTHING_TO_ROLL_BACK -> ExitCode.NO;
    };
  }

  /** Returns the way to the other directors. */
  public SshLogin login() {
    return new SshLogin(
        line.matchedOptionValue("--ssh", (String) null),
        line.hasMatchedOption("--sudo"),
        context.terminal().environment());
  }

  /**
   * Refuses an edit that could not reach a director in the end. A stopped daemon is only a warning,
   * because the edit may remove that director.
   */
  void requireReachable(RunningFiles running) {
    RolloutOptions options =
        options().withSitesExpanded(DirectorSiteMap.of(running.members(), running.sites()));
    List<Member> peers =
        running.members().stream().filter(m -> !isLocal(m) && !options.skips(m)).toList();
    try (var directors = new RolloutSessionPool(this::connect)) {
      directors.connectAll(peers);
      for (Member peer : peers) {
        try {
          var _ = directors.openReadOnly(peer);
        } catch (CommandException e) {
          if (e.exitCode() == ExitCode.FAILED && !options.force()) {
            throw CommandException.failed(
                e.getMessage()
                    + "; fix that, or change only the others with --skip "
                    + peer.name());
          }
          context.terminal().err().println("warning: " + e.getMessage());
        }
      }
    }
  }

  private String summary(
      RolloutGoal goal, RolloutAnswer outcome, RolloutCoordinator rollout, String repeat) {
    // The folder of an edit is deleted when the change is active.
    String name = line.commandSpec().name().endsWith("edit") ? "your edit" : goal.name();
    String active =
        name
            + (rollout.copiesStay() ? ", except for the files in the warnings above," : "")
            + " is active on "
            + (outcome.active().isEmpty() ? "no director" : String.join(", ", outcome.active()));
    String left = String.join(", ", outcome.left());
    return switch (outcome.result()) {
      case DONE ->
          active
              + (left.isEmpty()
                  ? ""
                  : "\nleft to do: "
                      + left
                      + "; "
                      + rollout.stepBeforeRepeating()
                      + "repeat '"
                      + repeat
                      + "' when possible");
      case POSSIBLE ->
          "dry run: no reason was found to refuse "
              + name
              + (left.isEmpty() ? "" : ", with " + left + " left out")
              + "; no trial was run, and no director was touched";
      case REFUSED ->
          (options().dryRun() ? "dry run: the change would be" : "the change was")
              + " refused, and no director was touched:";
      case ROLLED_BACK -> "the trial failed and was rolled back:";
      case INCOMPLETE, UNRECOGNIZED ->
          active + ", but the change did not finish; fix this and repeat the command:";
      case NOTHING_TO_ROLL_BACK ->
          "nothing to roll back: "
              + (outcome.active().isEmpty()
                  ? "no director has stored a configuration from before the last 'apply --all'"
                  : active + " already");
    };
  }

  private boolean isLocal(Member member) {
    return RolloutSourceFile.isStandalone(member)
        || ConfigEnvironment.ofThisHost().isHostAddress(InetAddress.ofLiteral(member.address()));
  }

  RolloutAgentSession connectLocally() {
    return new AgentProcessSession(localAgentCommand());
  }

  private RolloutAgentSession connect(Member member) {
    return isLocal(member) ? connectLocally() : login().connect(member);
  }

  /**
   * Returns the command for the agent on this host. The agent is a separate process, so that it can
   * revert the trial if this process is killed.
   */
  private List<String> localAgentCommand() {
    List<String> command =
        new ArrayList<>(
            UnixAccounts.effectiveUid() != 0 && login().sudo() ? SshLogin.SUDO : List.of());
    command.addAll(ProcessCommandLine.withoutArguments());
    command.addAll(SshLogin.AGENT_ARGUMENTS);
    if (context.runtime().isExplicit()) {
      command.addAll(List.of("--runtime-dir", context.runtime().directory().toString()));
    }
    return command;
  }
}
