package dev.sluice.discovery;

/**
 * Reports that a source of real servers (a DNS name or a file) has failed or recovered. A {@link
 * ServerSourcePoller} creates these events, and the daemon appends them to its journal. The names
 * of the records are part of the API.
 */
public sealed interface DiscoveryEvent {
  /** Returns the source's label, such as {@code dns web.example.com}. */
  String source();

  /**
   * The source has stopped providing a usable list of servers.
   *
   * @param text the fault, with its consequence and the remedy
   */
  record Failed(String source, String text) implements DiscoveryEvent {}

  /** The source provides a usable list again. */
  record Recovered(String source) implements DiscoveryEvent {}
}
