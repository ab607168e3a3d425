package dev.sluice.api.command;

import dev.sluice.linux.Advice;

/**
 * Words an advised change of the configuration so that the user can paste it.
 *
 * @param sudo whether the user becomes root with sudo
 * @param login the options with which the user reaches the other directors, each after a space
 */
public record CommandWording(boolean sudo, String login) {
  /** The wording for root, and for programs. */
  public static final CommandWording PLAIN = new CommandWording(false, "");

  /** Words a command. */
  public String command(String command) {
    return sudo ? "sudo " + command : command;
  }

  /** Words a command that logs in to the other directors. */
  public String rollout(String command) {
    return command(command) + login;
  }

  /** Words a text with its commands. */
  public String text(Advice advice) {
    return advice.text(this::command);
  }
}
