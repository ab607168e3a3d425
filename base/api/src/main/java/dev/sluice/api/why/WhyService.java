package dev.sluice.api.why;

import dev.sluice.api.event.Event;
import dev.sluice.api.status.PlaneType;
import dev.sluice.api.status.StatusReport;
import dev.sluice.linux.Addresses;
import io.avaje.jsonb.Json;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The answer to {@code why service}: whether the services at an address serve their clients.
 *
 * @param services in the order of the configuration
 * @param notForwarded why this director forwards no packet to any service, with the remedy; null:
 *     it does
 * @param earlier its changes of state before this daemon started, the newest first; null: an older
 *     daemon does not keep them
 * @param kubernetes why a Service is pending, or a node or pod gets none of its clients, in
 *     sentences; null: nothing is to be said
 * @param ratesLack the directors whose clients are missing from the services' rates, each as a
 *     sentence with the reason; null: none, or the daemon is older
 */
@Json(naming = Json.Naming.LowerUnderscore)
public record WhyService(
    List<Place> services,
    @Nullable String notForwarded,
    @Nullable List<Event> earlier,
    @Nullable List<String> kubernetes,
    @Nullable List<String> ratesLack)
    implements WhyAnswer {
  /** Without earlier events. */
  public WhyService(List<Place> services, @Nullable String notForwarded) {
    this(services, notForwarded, null, null, null);
  }

  /** The same after these events. */
  public WhyService after(List<Event> events) {
    return new WhyService(services, notForwarded, events, kubernetes, ratesLack);
  }

  /** The same with what Kubernetes says. */
  public WhyService with(List<String> sentences) {
    return new WhyService(services, notForwarded, earlier, sentences, ratesLack);
  }

  /** The same with the directors that are missing from the rates. */
  public WhyService lacking(List<String> directors) {
    return new WhyService(
        services, notForwarded, earlier, kubernetes, directors.isEmpty() ? null : directors);
  }

  /**
   * A service.
   *
   * @param signs that its clients are not served
   */
  @Json(naming = Json.Naming.LowerUnderscore)
  public record Place(StatusReport.Service service, List<StatusReport.Symptom> signs) {}

  /** The services of this address, with or without port and protocol. */
  public static WhyService of(StatusReport report, String name) {
    return of(
        report.services().stream()
            .filter(s ->
                name.equals(s.vip())
                    || name.equals(Addresses.endpoint(s.vip(), s.port()))
                    || name.equals(name(s)))
            .toList(),
        report.signs(),
        report.plane().kind() == PlaneType.NONE ? report.plane().note() : null);
  }

  /**
   * These services.
   *
   * @param signs that clients are not served, of whatever service
   * @param notForwarded as the record has it
   */
  public static WhyService of(
      List<StatusReport.Service> services,
      List<StatusReport.Symptom> signs,
      @Nullable String notForwarded) {
    var which = signs(signs);
    return new WhyService(
        services.stream().map(s -> new Place(s, which.apply(s))).toList(), notForwarded);
  }

  /** Every service's name, address and port. */
  public static List<String> known(StatusReport report) {
    return report.services().stream()
        .flatMap(s ->
            Stream.concat(
                Stream.ofNullable(s.name()), Stream.of(Addresses.endpoint(s.vip(), s.port()))))
        .distinct()
        .toList();
  }

  /**
   * Finds the signs that concern a service, or its address. For very many services: the signs are
   * read once.
   */
  public static Function<StatusReport.Service, List<StatusReport.Symptom>> signs(
      List<StatusReport.Symptom> signs) {
    Map<String, List<StatusReport.Symptom>> bySubject = new HashMap<>();
    for (StatusReport.Symptom sign : signs) {
      String subject = sign.service() == null ? sign.vip() : sign.service();
      if (subject != null) {
        bySubject.computeIfAbsent(subject, _ -> new ArrayList<>()).add(sign);
      }
    }
    return service -> {
      List<StatusReport.Symptom> all =
          new ArrayList<>(bySubject.getOrDefault(name(service), List.of()));
      all.addAll(bySubject.getOrDefault(service.vip(), List.of()));
      return all;
    };
  }

  private static String name(StatusReport.Service s) {
    return Addresses.endpoint(s.vip(), s.port()) + "/" + s.protocol();
  }

  /**
   * The one of these services that a client can connect to, as {@code 192.0.2.10:80/tcp}.
   *
   * @param name by which they were asked for
   * @param client its address, with or without port
   * @param protocol null: any
   * @throws IllegalArgumentException there is none, or there are several
   */
  public String destination(String name, String client, @Nullable String protocol) {
    boolean ipv6 = client.indexOf(':') != client.lastIndexOf(':');
    List<String> found =
        services.stream()
            .map(Place::service)
            .filter(s -> s.port() != 0 && s.vip().contains(":") == ipv6)
            .filter(s -> protocol == null || s.protocol().equalsIgnoreCase(protocol))
            .map(WhyService::name)
            .toList();
    if (found.size() == 1) {
      return found.getFirst();
    }
    throw new IllegalArgumentException(
        found.isEmpty()
            ? "'%s' has no address and port for this client and protocol; give them, as 192.0.2.10:80"
                .formatted(name)
            : "'%s' matches %d services; give one of them, such as %s"
                .formatted(name, found.size(), found.getFirst()));
  }
}
