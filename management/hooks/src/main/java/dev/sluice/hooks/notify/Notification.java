package dev.sluice.hooks.notify;

import dev.sluice.config.model.script.Script;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What to do about one state change: the line for the notify pipes, the scripts to run, and the
 * email to send. {@link NotificationRules} creates notifications, and {@link Notifier} delivers
 * them.
 *
 * @param pipes the pipes that get the line
 * @param object the instance, group, service or server that changed. Notifications about the same
 *     object are kept in order
 * @param line the line in keepalived's format, without the newline; empty if there is none
 * @param calls the scripts to run, in this order
 * @param alert the email, or null if there is none
 */
record Notification(
    Pipes pipes, String object, String line, List<Call> calls, @Nullable MailAlert alert) {
  Notification {
    calls = List.copyOf(calls);
  }

  /**
   * Selects {@code vrrp_notify_fifo} or {@code lvs_notify_fifo}. {@code notify_fifo} gets both
   * kinds.
   */
  enum Pipes {
    VRRP,
    LVS
  }

  /** A script, with the arguments to append to its configured ones. */
  record Call(Script script, List<String> arguments) {
    Call {
      arguments = List.copyOf(arguments);
    }
  }
}
