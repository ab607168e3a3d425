package dev.sluice.discovery.kubernetes;

/**
 * Something about a Service that needs a human.
 *
 * @param reason of the Kubernetes Event
 * @param text what is wrong, and how to fix it
 */
public record Problem(String reason, String text) {
  private static final int LONGEST_QUOTE = 60;

  /** Text from the cluster, made fit for a log and a terminal. */
  static String quote(String text) {
    var safe = new StringBuilder("'");
    text.chars()
        .limit(LONGEST_QUOTE)
        .forEach(c -> safe.append(c >= ' ' && c <= '~' ? (char) c : '?'));
    return safe + (text.length() > LONGEST_QUOTE ? "...'" : "'");
  }
}
