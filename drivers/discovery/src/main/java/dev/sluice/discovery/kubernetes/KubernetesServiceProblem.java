package dev.sluice.discovery.kubernetes;

/**
 * A problem with a Kubernetes Service that an operator has to fix. It is reported as a Kubernetes
 * Event and by {@code sluice why}.
 *
 * @param reason the Event's {@code reason}
 * @param text what is wrong, and how to fix it
 */
public record KubernetesServiceProblem(String reason, String text) {
  private static final int MAX_QUOTE_LENGTH = 60;

  /**
   * Quotes untrusted text from the cluster for a log or a terminal. It shortens the text, and
   * replaces all but printable ASCII.
   */
  static String quote(String text) {
    var safe = new StringBuilder("'");
    text.chars()
        .limit(MAX_QUOTE_LENGTH)
        .forEach(c -> safe.append(c >= ' ' && c <= '~' ? (char) c : '?'));
    return safe + (text.length() > MAX_QUOTE_LENGTH ? "...'" : "'");
  }
}
