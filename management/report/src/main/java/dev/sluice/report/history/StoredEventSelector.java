package dev.sluice.report.history;

import dev.sluice.api.event.Event;
import dev.sluice.api.why.Why;
import dev.sluice.api.why.WhyAnnounced;
import dev.sluice.api.why.WhyAnswer;
import dev.sluice.api.why.WhyReal;
import dev.sluice.api.why.WhyService;
import dev.sluice.linux.Addresses;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Adds history from before the last restart to a response of {@code sluice why}. From the events
 * that earlier daemons have stored, it selects the newest state changes of the instance, address,
 * server or service in question.
 */
public final class StoredEventSelector {
  private static final int MAX_EVENTS = 20;

  /**
   * The event types for an instance. Only state changes are included, because a user of {@code why}
   * may lack the permission to read all events.
   */
  private static final Set<String> OF_INSTANCE =
      Set.of("vrrp_state_changed", "vrrp_resumed", "vrrp_instance_stopped");

  private static final Set<String> OF_SERVER = Set.of("real_up", "real_down");
  private static final Set<String> OF_SERVICE =
      Set.of("real_down", "quorum_lost", "quorum_gained", "sorry_server_in", "sorry_server_out");

  private StoredEventSelector() {}

  /**
   * Returns the response with the newest stored events about its subject added.
   *
   * @param stored the events of earlier daemons, oldest first
   */
  public static WhyAnswer add(WhyAnswer answer, List<Event> stored) {
    return switch (answer) {
      case Why why ->
          why.after(
              newest(
                  stored,
                  e ->
                      OF_INSTANCE.contains(e.type())
                          && why.instance().equals(e.subject())
                          // Skip INIT to BACKUP, which happens on every start.
                          && !("INIT".equals(e.before()) && "BACKUP".equals(e.after()))));
      case WhyAnnounced why ->
          why.after(
              newest(
                  stored,
                  e ->
                      e.type().equals("announce_changed")
                          && why.announced().address().equals(e.subject())));
      case WhyReal why -> {
        Set<String> servers =
            why.places().stream()
                .map(p -> Addresses.endpoint(p.real().address(), p.real().port()))
                .collect(Collectors.toCollection(HashSet::new));
        yield why.after(
            newest(stored, e -> OF_SERVER.contains(e.type()) && servers.contains(e.subject())));
      }
      case WhyService why -> {
        Set<String> services =
            why.services().stream()
                .map(WhyService.Place::service)
                .map(s -> Addresses.endpoint(s.vip(), s.port()) + "/" + s.protocol())
                .collect(Collectors.toCollection(HashSet::new));
        yield why.after(
            newest(stored, e -> OF_SERVICE.contains(e.type()) && services.contains(e.service())));
      }
    };
  }

  private static List<Event> newest(List<Event> stored, Predicate<Event> which) {
    return stored.reversed().stream().filter(which).limit(MAX_EVENTS).toList();
  }
}
