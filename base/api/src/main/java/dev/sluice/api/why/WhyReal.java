package dev.sluice.api.why;

import dev.sluice.api.event.Event;
import dev.sluice.api.status.StatusReport;
import dev.sluice.linux.Addresses;
import io.avaje.jsonb.Json;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Why a real server takes traffic or not: itself, in every service that has it.
 *
 * @param places in the order of the configuration
 * @param earlier its changes of state before this daemon started, the newest first; null: an older
 *     daemon does not keep them
 * @param kubernetes why a node or pod gets no clients, in sentences; null: nothing is to be said
 */
@Json(naming = Json.Naming.LowerUnderscore)
public record WhyReal(
    List<Place> places, @Nullable List<Event> earlier, @Nullable List<String> kubernetes)
    implements WhyAnswer {
  /** Without earlier events. */
  public WhyReal(List<Place> places) {
    this(places, null, null);
  }

  /** The same after these events. */
  public WhyReal after(List<Event> events) {
    return new WhyReal(places, events, kubernetes);
  }

  /** The same with what Kubernetes says. */
  public WhyReal with(List<String> sentences) {
    return new WhyReal(places, earlier, sentences);
  }

  /**
   * A real server in one service.
   *
   * @param failOpenActive whether {@code fail_open} sends clients to servers that are down now
   * @param signs that clients are not served, which concern it
   * @param serviceName the service's name; null: it has none
   */
  @Json(naming = Json.Naming.LowerUnderscore)
  public record Place(
      String vip,
      int port,
      String protocol,
      boolean sorryServerActive,
      boolean failOpenActive,
      StatusReport.Real real,
      List<StatusReport.Symptom> signs,
      @Nullable String serviceName) {}

  /** The real server of this address, with or without its port; no places: there is none. */
  public static WhyReal of(StatusReport report, String name) {
    return of(report.services(), report.signs(), name);
  }

  /**
   * The same of some services.
   *
   * @param all signs that clients are not served, of whatever service
   */
  public static WhyReal of(
      List<StatusReport.Service> services, List<StatusReport.Symptom> all, String name) {
    var places = new ArrayList<Place>();
    for (StatusReport.Service s : services) {
      for (StatusReport.Real r : s.reals()) {
        if (r.isCalled(name)) {
          String service = Addresses.endpoint(s.vip(), s.port()) + "/" + s.protocol();
          String real = Addresses.endpoint(r.address(), r.port());
          List<StatusReport.Symptom> signs =
              all.stream()
                  .filter(sign ->
                      sign.service() == null
                          ? s.vip().equals(sign.vip())
                          : service.equals(sign.service()) && sign.reals().contains(real))
                  .toList();
          places.add(
              new Place(
                  s.vip(),
                  s.port(),
                  s.protocol(),
                  s.sorryServerActive(),
                  s.failOpenActive(),
                  r,
                  signs,
                  s.name()));
        }
      }
    }
    return new WhyReal(places);
  }

  /** Name, address and port of every real server. */
  public static List<String> known(StatusReport report) {
    return report.services().stream()
        .flatMap(s -> s.reals().stream())
        .flatMap(r ->
            Stream.concat(
                Stream.ofNullable(r.name()), Stream.of(Addresses.endpoint(r.address(), r.port()))))
        .distinct()
        .toList();
  }
}
