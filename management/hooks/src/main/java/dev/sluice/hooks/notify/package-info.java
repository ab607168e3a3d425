/**
 * Reports state changes through keepalived's notify scripts, notify pipes (FIFOs) and email alerts.
 *
 * <p>{@link Notifier} receives each event on the journal's thread, and {@link NotificationRules}
 * maps the event to {@link Notification}s. {@link NotifyScriptRunner} starts their scripts, {@link
 * NotifyFifos} writes their lines, and {@link Mailer} queues their emails for a background thread.
 * Results and failures go back into the journal. Nothing here runs on a protocol's thread, so a
 * slow hook cannot delay VRRP or health checks.
 */
@NullMarked
package dev.sluice.hooks.notify;

import org.jspecify.annotations.NullMarked;
