package dev.sluice.director.readiness;

import dev.sluice.announce.Condition;
import dev.sluice.announce.Condition.Effect;
import dev.sluice.api.status.ServerTrouble;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.plan.NameLookup;
import dev.sluice.director.plan.Remedies;
import dev.sluice.director.plane.PlaneState;
import dev.sluice.lvs.Plane;
import dev.sluice.lvs.ServiceTable;
import java.util.List;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Judges plane, table and quorum for an address. Pure. A director that still serves somebody is
 * only weakened: the same fault may be on all directors, and then routers keep using them.
 */
public final class AddressConditions {
  private AddressConditions() {}

  /**
   * A service of the address.
   *
   * @param inPlane whether the plane has it
   * @param serves whether a server has clients, or gets them: the sorry server counts, too
   * @param proven whether one that gets clients has passed its checks, or has none
   * @param fallback who gets its clients in place of living servers
   */
  public record Service(
      VirtualServer.Key key,
      boolean inPlane,
      boolean quorate,
      boolean serves,
      boolean proven,
      Fallback fallback) {

    public static Service of(
        ServiceTable.Service service,
        boolean inPlane,
        boolean quorate,
        boolean proven,
        Fallback fallback) {
      boolean serves =
          service.reals().stream().anyMatch(real -> real.weight() > 0 || real.lost().isDrained());
      return new Service(service.key(), inPlane, quorate && serves, serves, proven, fallback);
    }
  }

  /** Who gets the clients of a service with too few living servers. */
  public enum Fallback {
    NONE,
    SORRY_SERVER,
    FAIL_OPEN
  }

  /** Of a plane that is there. */
  public static Condition plane(Plane.Status status) {
    List<Plane.Attachment> outward = PlaneState.outward(status);
    List<String> attached =
        outward.stream().filter(a -> a.hook() != null).map(Plane.Attachment::name).toList();
    if (attached.isEmpty() && !outward.isEmpty()) {
      Plane.Attachment first = outward.getFirst();
      return new Condition(
          "plane",
          Effect.FAILS,
          "the forwarding plane is not attached to any interface; "
              + first.name()
              + ": "
              + first.reason());
    }
    // Which interface the routers send to is not known here.
    for (Plane.Attachment a : outward) {
      if (a.refused()) {
        return new Condition(
            "plane",
            Effect.WEAKENS,
            "the forwarding plane is not attached to " + a.name() + ": " + a.reason(),
            "fix that, or choose another --xdp-mode");
      }
    }
    return new Condition(
        "plane",
        Effect.HOLDS,
        status.kind()
            + " forwards"
            + (attached.isEmpty() ? "" : " on " + some(attached, name -> name)));
  }

  /**
   * Of the plane's table.
   *
   * @param refusal why the plane runs by an older table; empty: it does not
   */
  public static Condition table(List<Service> services, String refusal, NameLookup names) {
    List<VirtualServer.Key> out = keys(services, s -> !s.inPlane);
    if (services.isEmpty()) {
      return new Condition(
          "table",
          Effect.FAILS,
          "no service has this address",
          "correct it, or add its virtual_server");
    }
    if (!out.isEmpty()) {
      return new Condition(
          "table",
          out.size() == services.size() ? Effect.FAILS : Effect.WEAKENS,
          "the forwarding plane has not loaded the service "
              + some(out, names::label)
              + "; 'sluice status' shows the reason in a separate warning");
    }
    return refusal.isEmpty()
        ? new Condition(
            "table", Effect.HOLDS, "active for " + some(keys(services, _ -> true), names::label))
        : new Condition(
            "table", Effect.WEAKENS, "the forwarding plane still uses an older table: " + refusal);
  }

  /**
   * Of the servers.
   *
   * @param ofAll {@code quorum_of all}
   */
  public static Condition quorum(List<Service> services, boolean ofAll, NameLookup names) {
    List<VirtualServer.Key> without = keys(services, s -> !s.quorate);
    boolean holds = without.isEmpty() || (!ofAll && without.size() < services.size());
    List<VirtualServer.Key> presumed = keys(services, s -> s.quorate && !s.proven);
    // Servers count as alive until their first checks, which is no reason to take clients from
    // other directors. After a power cut a director is back before its servers.
    if (holds
        && !presumed.isEmpty()
        && (ofAll || presumed.size() + without.size() == services.size())) {
      return new Condition(
          "quorum",
          Effect.WAITS,
          "no server of " + some(presumed, names::label) + " has passed its checks yet");
    }
    String instead = fallbacks(services, names);
    if (without.isEmpty()) {
      return new Condition(
          "quorum",
          Effect.HOLDS,
          services.isEmpty() ? "no service" : "every service has its quorum" + instead);
    }
    String fact = "no quorum in " + some(without, names::label);
    if (holds) {
      return new Condition(
          "quorum", Effect.HOLDS, fact + ", but another service has its quorum" + instead);
    }
    String remedy = Remedies.whyService(without.getFirst());
    if (services.stream().anyMatch(s -> s.serves && s.proven)) {
      return new Condition(
          "quorum", Effect.WEAKENS, fact + ", but some clients are served" + instead, remedy);
    }
    return services.stream().anyMatch(Service::serves)
        ? new Condition(
            "quorum",
            Effect.EXHAUSTS,
            fact + ", and no server that has passed its checks takes new clients" + instead,
            remedy)
        : new Condition("quorum", Effect.FAILS, fact + ", and no server takes clients", remedy);
  }

  /** Who gets clients in place of living servers, as clauses to append; empty: nobody. */
  private static String fallbacks(List<Service> services, NameLookup names) {
    List<VirtualServer.Key> open = keys(services, s -> s.fallback == Fallback.FAIL_OPEN);
    List<VirtualServer.Key> sorry = keys(services, s -> s.fallback == Fallback.SORRY_SERVER);
    boolean one = services.size() == 1;
    return (open.isEmpty()
            ? ""
            : "; " + (one ? "" : "in " + some(open, names::label) + " ") + ServerTrouble.FAILS_OPEN)
        + (sorry.isEmpty()
            ? ""
            : "; "
                + (one ? "" : "in " + some(sorry, names::label) + " ")
                + "the sorry server takes all traffic");
  }

  private static List<VirtualServer.Key> keys(List<Service> services, Predicate<Service> which) {
    return services.stream().filter(which).map(Service::key).toList();
  }

  private static <T> String some(List<T> all, Function<T, String> label) {
    return all.stream().limit(3).map(label).collect(Collectors.joining(", "))
        + (all.size() <= 3 ? "" : " and " + (all.size() - 3) + " more");
  }
}
