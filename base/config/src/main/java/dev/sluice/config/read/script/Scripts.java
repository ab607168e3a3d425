package dev.sluice.config.read.script;

import static dev.sluice.config.read.global.GlobalScriptKeywords.ENABLE_SCRIPT_SECURITY;
import static dev.sluice.config.read.global.GlobalScriptKeywords.SCRIPT_USER;
import static dev.sluice.config.read.global.ProcessKeywords.PROCESS_NAME;

import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.FileFacts;
import dev.sluice.config.LoadResult;
import dev.sluice.config.model.Configuration;
import dev.sluice.config.model.script.Script;
import dev.sluice.config.model.script.ScriptUser;
import dev.sluice.config.model.service.ServerNotification;
import dev.sluice.config.read.track.ScriptBuilder;
import dev.sluice.config.table.ScriptCommand;
import dev.sluice.config.table.ShellSyntax;
import dev.sluice.config.table.Types;
import dev.sluice.config.table.Values;
import dev.sluice.config.text.Diagnostics;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Script security: which commands may run, and whether the configuration runs any without it. Files
 * that are not there are reported as warnings; keepalived does not count them.
 */
public final class Scripts {
  /** The result of examining a command. */
  enum Finding {
    /** It can run. */
    RUNS,
    /** {@code </path}: nothing is run, a file is opened. */
    OPENS_FILE,
    /** It is not there. */
    ABSENT,
    /** It is there and nobody may execute it. */
    NOT_EXECUTABLE,
    /** Root would run what others may change. */
    UNSAFE,
    /** There is no user to run it as. */
    NO_USER;

    /** Whether there is anything to run, and nothing against it. */
    boolean usable() {
      return switch (this) {
        case RUNS, OPENS_FILE -> true;
        case ABSENT, NOT_EXECUTABLE, UNSAFE, NO_USER -> false;
      };
    }
  }

  /** A finding, and for an unsafe script the file and what is wrong with it. */
  private record Look(Finding finding, @Nullable Path path, String reason) {
    static Look of(Finding finding) {
      return new Look(finding, null, "");
    }
  }

  private static final String DEFAULT_USER = "keepalived_script";

  /** As the kernel: more of them are a loop. */
  private static final int MOST_LINKS = 40;

  private final ConfigEnvironment environment;
  private final Diagnostics diagnostics;
  private final boolean security;

  /** Null: none is written. */
  private final @Nullable ScriptUser scriptUser;

  private final Map<ScriptBuilder, Look> looks = new HashMap<>();

  /** The commands of events, each once. */
  private final Map<List<String>, ScriptCommand> events = new LinkedHashMap<>();

  /** By program: thousands of servers may have the same check. */
  private final Map<String, Optional<ConfigEnvironment.Defect>> defects = new HashMap<>();

  private final Set<String> examined = new HashSet<>();
  private final ProcessSearchLint processSearch;

  private boolean anyRuns;
  private boolean noUserTold;
  private boolean counting = true;

  public Scripts(ConfigEnvironment environment, Diagnostics diagnostics, Values global) {
    this.environment = environment;
    this.diagnostics = diagnostics;
    this.security = global.get(ENABLE_SCRIPT_SECURITY);
    this.scriptUser = global.find(SCRIPT_USER);
    this.processSearch = new ProcessSearchLint(environment, diagnostics, global.find(PROCESS_NAME));
  }

  /** A command that an event starts. Null: it cannot run, which is said. */
  public @Nullable Script notify(ScriptCommand command) {
    ShellSyntax.warn(command, false, diagnostics);
    events.putIfAbsent(command.command(), command);
    Script script = run(command, "nothing is run");
    if (script != null) {
      warnOfDefect(command, LoadResult.DEFECTIVE_NOTIFY_SCRIPT, "the script fails at each event");
    }
    return script;
  }

  /** A command of {@code global_defs}; see {@link #counting}. */
  public @Nullable Script global(@Nullable ScriptCommand command, boolean counts) {
    counting = counts;
    return command == null ? null : notify(command);
  }

  /** What tells of a server or a service. One object for the many that say nothing. */
  public ServerNotification notification(
      @Nullable ScriptCommand up,
      @Nullable ScriptCommand down,
      boolean alert,
      @Nullable String snmpName) {
    Script onUp = up == null ? null : notify(up);
    Script onDown = down == null ? null : notify(down);
    return onUp == null && onDown == null && alert && snmpName == null
        ? ServerNotification.byMail()
        : new ServerNotification(onUp, onDown, alert, snmpName);
  }

  /** The command of a check of a real server. Null: it cannot run, which is said. */
  public @Nullable Script check(ScriptCommand command) {
    ShellSyntax.warn(command, true, diagnostics);
    Script script = run(command, "the check is skipped, so the real server is assumed to be up");
    if (script != null) {
      warnOfDefect(command, LoadResult.DEFECTIVE_SCRIPT, "the check fails each time");
    }
    return script;
  }

  /** The command that moves a floating address. Null: it cannot run, which is said. */
  public @Nullable Script provider(ScriptCommand command) {
    ShellSyntax.warn(command, true, diagnostics);
    Script script = run(command, "nothing moves the address");
    if (script != null) {
      warnOfDefect(command, LoadResult.DEFECTIVE_SCRIPT, "each call to the provider fails");
    }
    return script;
  }

  /** The script stays configured: it works as soon as the file is fixed, without a reload. */
  private void warnOfDefect(ScriptCommand command, String code, String consequence) {
    defects
        .computeIfAbsent(command.command().getFirst(), environment::defect)
        .ifPresent(defect ->
            diagnostics.lint(
                command.word().at(), code, defect.cause(), consequence, defect.remedy()));
  }

  /** Warns of what works under keepalived and not here. Each file is read for its first command. */
  private void examineText(ScriptCommand command) {
    String name = command.command().getFirst();
    Path program = examined.add(name) ? locate(name) : null;
    processSearch.warn(command, program);
    String text = program == null ? "" : environment.beginning(program);
    if (!text.isBlank() && !text.startsWith("#!")) {
      diagnostics.lint(
          command.word().at(),
          LoadResult.NO_INTERPRETER,
          program + " does not begin with #!",
          "sluice runs it with /bin/sh, where bash syntax may fail; keepalived may never have run it",
          "make #!/bin/bash, or its own interpreter, the very first characters of the file");
    }
  }

  private @Nullable Script run(ScriptCommand command, String consequence) {
    examineText(command);
    Finding finding = judge(command, look(command, null));
    switch (finding) {
      case ABSENT ->
          diagnostics.lint(
              command.word().at(),
              "script-absent",
              "there is no script " + command.shownProgram(),
              consequence,
              "create it, or fix the path");
      case NOT_EXECUTABLE ->
          diagnostics.lint(
              command.word().at(),
              "script-not-executable",
              command.command().get(0) + " is not executable",
              consequence,
              "chmod +x " + command.command().get(0));
      case UNSAFE, NO_USER, RUNS, OPENS_FILE -> {}
    }
    return finding.usable() ? new Script(command.command(), command.user()) : null;
  }

  /**
   * Whether a {@code vrrp_script} cannot run. Says nothing: {@link #track} does. The files are
   * looked at once a load, so that both give the same answer.
   */
  public boolean disabled(ScriptBuilder script) {
    return !look(script, script.command()).finding().usable();
  }

  /**
   * The command of a {@code vrrp_script}. Null: it is disabled, which is reported; it never runs,
   * and an instance that tracks it goes on as if the line were not there.
   */
  public @Nullable Script track(ScriptBuilder script, ScriptCommand command) {
    ShellSyntax.warn(command, true, diagnostics);
    examineText(command);
    Finding finding = judge(command, look(script, command));
    String consequence = "vrrp_script " + script.name + " is disabled, and nothing tracks it";
    switch (finding) {
      case ABSENT ->
          diagnostics.error(
              command.word().at(),
              "script-absent",
              "there is no script " + command.shownProgram(),
              consequence,
              "create it, or fix the path");
      case NOT_EXECUTABLE ->
          diagnostics.lint(
              command.word().at(),
              "script-not-executable",
              command.command().get(0) + " is not executable",
              consequence,
              "chmod +x " + command.command().get(0));
      case UNSAFE, NO_USER, RUNS, OPENS_FILE -> {}
    }
    if (finding.usable()) {
      warnOfDefect(
          command,
          LoadResult.DEFECTIVE_SCRIPT,
          "vrrp_script " + script.name + " fails each time; without a weight that is a FAULT");
    }
    return finding.usable()
        ? new Script(command.command(), script.user() != null ? script.user() : command.user())
        : null;
  }

  /**
   * Whether what is looked at counts for script security. keepalived stops before it looks at
   * VRRP's scripts when an interface is missing.
   */
  public void counting(boolean on) {
    counting = on;
  }

  /** A track script that nothing uses is looked at all the same. */
  public void unused(ScriptCommand command) {
    judge(command, look(command, null));
  }

  /** At the end of a load: commands are there, and script security is off. */
  public void judge() {
    if (anyRuns && !security) {
      diagnostics.add(
          dev.sluice.config.Diagnostic.Severity.WARNING,
          Diagnostics.Effect.SECURITY,
          "script-security",
          null,
          "scripts are configured, and script security is off",
          "they run, even if other users may change them",
          "add enable_script_security and script_user to global_defs");
    }
  }

  /** Looks at what the scripts of events do, now that it is known what they are for. */
  public void judge(Configuration configuration) {
    MasqueradeLint.warn(events.values(), configuration, environment, diagnostics);
  }

  /** Counts what was found for script security, and reports an unsafe script. */
  private Finding judge(ScriptCommand command, Look look) {
    switch (look.finding()) {
      case ABSENT, OPENS_FILE -> {}
      case NOT_EXECUTABLE, RUNS -> anyRuns |= counting;
      case NO_USER -> noUser(command);
      case UNSAFE -> {
        anyRuns |= counting;
        diagnostics.lint(
            command.word().at(),
            "unsafe-script",
            "root would run " + look.path() + ", and " + look.reason(),
            "the script is disabled",
            "make every part of the path owned and writable only by root, or set script_user");
      }
    }
    return look.finding();
  }

  /** One message for all scripts: the defect is that the user is missing. */
  private void noUser(ScriptCommand command) {
    if (noUserTold || Types.NO_USER.equals(scriptUser)) {
      return; // A script_user that does not exist has been reported.
    }
    noUserTold = true;
    diagnostics.error(
        command.word().at(),
        "no-script-user",
        "script security is on, and there is no user to run scripts as: neither script_user nor a"
            + " user "
            + DEFAULT_USER,
        "this and every other script without a user of its own is removed",
        "add script_user to global_defs, or create the user: useradd -r " + DEFAULT_USER);
  }

  private Look look(ScriptBuilder script, ScriptCommand command) {
    return looks.computeIfAbsent(script, s -> look(command, s.user()));
  }

  private Look look(ScriptCommand command, @Nullable ScriptUser owner) {
    ScriptUser own = owner != null ? owner : command.user();
    if (own == null && nobodyRunsIt()) {
      return Look.of(Finding.NO_USER);
    }
    String program = command.command().get(0);
    if (program.startsWith("<")) {
      return Look.of(Finding.OPENS_FILE);
    }
    Path path = locate(program);
    if (path == null) {
      return Look.of(Finding.ABSENT);
    }
    FileFacts facts = environment.file(path);
    if (!facts.exists() || !facts.regular()) {
      return Look.of(Finding.ABSENT);
    }
    if (!facts.executable()) {
      return Look.of(Finding.NOT_EXECUTABLE);
    }
    if (security && runsAsRoot(own)) {
      String reason = unsafe(path);
      if (reason != null) {
        return new Look(Finding.UNSAFE, path, reason);
      }
    }
    return Look.of(Finding.RUNS);
  }

  /** Script security never falls back to root, nor does a script_user that does not exist. */
  private boolean nobodyRunsIt() {
    return Types.NO_USER.equals(scriptUser)
        || (security && scriptUser == null && !environment.userExists(DEFAULT_USER));
  }

  private boolean runsAsRoot(@Nullable ScriptUser own) {
    ScriptUser user = own != null ? own : scriptUser;
    if (user != null) {
      return user.user().equals("root");
    }
    return !environment.userExists(DEFAULT_USER) && environment.currentUser().equals("root");
  }

  private @Nullable Path locate(String program) {
    try {
      if (program.indexOf('/') >= 0) {
        return Path.of(program);
      }
      for (Path directory : searchPath()) {
        Path candidate = directory.resolve(program);
        if (environment.file(candidate).regular()) {
          return candidate;
        }
      }
      return null;
    } catch (InvalidPathException e) {
      return null;
    }
  }

  private List<Path> searchPath() {
    return environment.searchPath();
  }

  /**
   * Why a path is not safe for root; null when it is. A link is followed, and the path behind it is
   * held to the same rule: so /bin/x is fine where /bin leads to usr/bin, and a link into a folder
   * of somebody else's is not.
   */
  private @Nullable String unsafe(Path path) {
    Path current = path.toAbsolutePath();
    for (int links = 0; links <= MOST_LINKS; links++) {
      String reason = changeable(current);
      if (reason != null) {
        return reason;
      }
      Path behind = null;
      for (Path part = current; part != null && behind == null; part = part.getParent()) {
        ConfigEnvironment.Link link = environment.link(part).orElse(null);
        if (link != null && !link.ownerRoot()) {
          return part + " is a symbolic link that is not owned by root";
        }
        Path folder = part.getParent();
        if (link != null && folder != null) {
          behind = folder.resolve(link.target()).resolve(part.relativize(current)).normalize();
        }
      }
      if (behind == null) {
        return null;
      }
      current = behind;
    }
    return path + " leads through more than " + MOST_LINKS + " symbolic links";
  }

  private @Nullable String changeable(Path path) {
    for (Path part = path; part != null; part = part.getParent()) {
      FileFacts facts = environment.file(part);
      if (facts.exists() && (facts.writableByOthers() || !facts.ownerRoot())) {
        return part + " can be modified by users other than root";
      }
    }
    return null;
  }
}
