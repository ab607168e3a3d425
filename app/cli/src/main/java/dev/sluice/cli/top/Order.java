package dev.sluice.cli.top;

import dev.sluice.api.override.ServiceChange;
import dev.sluice.cli.top.Traffic.Place;
import java.util.List;

/** What {@link Top} wants done. */
sealed interface Order {
  /**
   * Ask how everything stands.
   *
   * @param open services whose servers are wanted, too
   */
  record Look(List<String> open) implements Order {}

  /** Ask what {@code sluice why KIND NAME} says. */
  record Explain(String kind, String name) implements Order {
    static Explain of(Place place) {
      String server = place.server();
      return server == null ? new Explain("service", place.service()) : new Explain("real", server);
    }
  }

  /** Ask what a change would do. */
  record Propose(ServiceChange change) implements Order {}

  /**
   * Have it made.
   *
   * @param generation that the user has seen: in another one nothing is changed
   */
  record Make(ServiceChange change, long generation) implements Order {}

  /** Give the terminal back. */
  record Leave() implements Order {}
}
