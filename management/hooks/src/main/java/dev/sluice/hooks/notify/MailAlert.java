package dev.sluice.hooks.notify;

/**
 * The text of an {@code smtp_alert} email about a state change.
 *
 * @param subject the subject, without the router's name, which is later prepended in brackets
 * @param body the body, with a newline after each line
 */
record MailAlert(String subject, String body) {}
