package dev.sluice.announce;

import java.net.InetAddress;
import org.jspecify.annotations.Nullable;

/** What happens to announced addresses. The names of these records are part of the API. */
public sealed interface AnnounceEvent {
  /**
   * An address has another class.
   *
   * @param from null: it was withdrawn
   * @param to null: it is withdrawn
   * @param troubled whether a condition is the cause, and not an order
   */
  record Changed(
      InetAddress address,
      @Nullable RouteClass from,
      @Nullable RouteClass to,
      String cause,
      boolean troubled)
      implements AnnounceEvent {}

  /**
   * The routing daemon does not do its part.
   *
   * @param text with the remedy
   */
  record RouterTrouble(String text) implements AnnounceEvent {}

  /** Such a trouble is over. */
  record RouterRecovered(String text) implements AnnounceEvent {}
}
