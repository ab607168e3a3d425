package dev.sluice.rollout;

import dev.sluice.api.command.CommandWording;
import dev.sluice.api.command.SudoUser;
import dev.sluice.api.rollout.Member;
import dev.sluice.linux.UnixAccounts;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * How a rollout logs in to the other directors. Under sudo and without {@code --ssh}, a login that
 * root is refused is repeated as the user who ran sudo, with sudo on the other director too.
 *
 * @param ssh the value of {@code --ssh}, or null
 * @param sudo whether the command line has {@code --sudo}
 */
public record SshLogin(@Nullable String ssh, boolean sudo, Map<String, String> environment) {
  /**
   * The agent's arguments, which are all that a remote shell sees. File names and contents travel
   * on standard input.
   */
  public static final List<String> AGENT_ARGUMENTS = List.of("apply", "--agent", "-");

  public static final List<String> SUDO = List.of("sudo", "-n");

  private static final String TIMEOUT_OPTIONS = "-o ConnectTimeout=10 -o ServerAliveInterval=5";
  private static final String AGENT_VARIABLE = "SSH_AUTH_SOCK=";

  /** Matches a command that runs ssh itself, and no script whose arguments are unknown. */
  private static final Pattern RUNS_SSH = Pattern.compile("(^|[\\s/'\"])ssh['\"]?(\\s|$)");

  @SuppressWarnings("SystemConsoleNull") // JDK 25 returns null if there is no terminal
  public RolloutAgentSession connect(Member member) {
    String command = withTimeLimits(ssh == null ? "ssh -T" : ssh);
    if (RUNS_SSH.matcher(command).find()) {
      List<List<String>> quiet = attempts(command + " -o BatchMode=yes", member);
      // Only one login may prompt. It is root's if root has used ssh before.
      boolean asRoot = Files.exists(Path.of(System.getProperty("user.home"), ".ssh/known_hosts"));
      List<List<String>> prompting = attempts(command, member);
      return new SshAgentSession(quiet, asRoot ? prompting.getFirst() : prompting.getLast());
    }
    // A wrapper script has no batch mode, and may prompt whenever there is a terminal.
    List<String> script = attempts(command, member).getFirst();
    return System.console() == null
        ? new AgentProcessSession(script)
        : new SshAgentSession(List.of(), script);
  }

  /** Returns the commands that start the agent, in the order in which they are tried. */
  List<List<String>> attempts(String command, Member member) {
    List<String> own = agentCommand(List.of(), command, member, sudo);
    if (ssh != null || !isUnderSudo()) {
      return List.of(own);
    }
    var asUser =
        new ArrayList<>(
            List.of(
                "setpriv",
                "--reuid=" + environment.get("SUDO_UID"),
                "--regid=" + environment.get("SUDO_GID"),
                "--init-groups",
                "env"));
    keyAgent().ifPresent(asUser::add);
    return List.of(own, agentCommand(asUser, command, member, true));
  }

  private static List<String> agentCommand(
      List<String> prefix, String ssh, Member member, boolean withSudo) {
    var command = new ArrayList<>(prefix);
    // The local shell splits the operator's command, as for GIT_SSH_COMMAND.
    command.addAll(List.of("/bin/sh", "-c", ssh + " \"$@\"", "sh", member.address()));
    command.addAll(withSudo ? SUDO : List.of());
    command.add("sluice");
    command.addAll(AGENT_ARGUMENTS);
    return command;
  }

  private boolean isUnderSudo() {
    return SudoUser.uid(environment).isPresent()
        && environment.containsKey("SUDO_GID")
        && UnixAccounts.effectiveUid() == 0;
  }

  /** Finds the user's ssh-agent in the environment of sudo, which does not pass it on. */
  private static Optional<String> keyAgent() {
    return Stream.iterate(
            Optional.of(ProcessHandle.current()),
            Optional::isPresent,
            one -> one.orElseThrow().parent())
        .flatMap(process -> environmentOf(process.orElseThrow()))
        .filter(entry -> entry.startsWith(AGENT_VARIABLE))
        .findFirst();
  }

  private static Stream<String> environmentOf(ProcessHandle process) {
    try {
      byte[] entries = Files.readAllBytes(Path.of("/proc/" + process.pid() + "/environ"));
      return Stream.of(new String(entries, StandardCharsets.UTF_8).split("\0", -1));
    } catch (IOException _) {
      return Stream.empty();
    }
  }

  /**
   * Appends timeouts to an ssh command. They come last, because ssh uses the first value of an
   * option, so the operator's values win.
   */
  static String withTimeLimits(String ssh) {
    return RUNS_SSH.matcher(ssh).find()
        ? ssh.strip().replaceFirst("\\s+--$", "") + " " + TIMEOUT_OPTIONS
        : ssh;
  }

  /** Returns the wording with which an advised command logs in as this command does. */
  public CommandWording wording() {
    String options =
        (ssh == null ? "" : " --ssh=\"" + ssh.replaceAll("[\"$`\\\\]", "\\\\$0") + "\"")
            + (sudo ? " --sudo" : "");
    return new CommandWording(SudoUser.uid(environment).isPresent(), options);
  }
}
