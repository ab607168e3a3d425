package dev.sluice.discovery;

/** What happens to a source of servers. The names of these records are part of the API. */
public sealed interface DiscoveryEvent {
  /** The source, as {@code dns web.example.com}. */
  String source();

  /**
   * It gives no usable answer.
   *
   * @param text with the consequence and the remedy
   */
  record Failed(String source, String text) implements DiscoveryEvent {}

  /** It does again. */
  record Recovered(String source) implements DiscoveryEvent {}
}
