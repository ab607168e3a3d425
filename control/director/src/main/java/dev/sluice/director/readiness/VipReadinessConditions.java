package dev.sluice.director.readiness;

import dev.sluice.announce.AnnounceCondition;
import dev.sluice.announce.AnnounceCondition.Effect;
import dev.sluice.api.status.ServiceProblemFormatter;
import dev.sluice.config.model.service.VirtualServer;
import dev.sluice.director.plan.ProblemFixTexts;
import dev.sluice.director.plan.ServiceNameLookup;
import dev.sluice.director.plane.PlaneState;
import dev.sluice.linux.Wording;
import dev.sluice.lvs.DataPlane;
import dev.sluice.lvs.ServiceTable;
import java.util.List;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Evaluates three conditions for serving a VIP: the data plane is attached, it has loaded the VIP's
 * services, and the services have their quorum of healthy servers. {@link ReadinessEvaluator} calls
 * these pure functions, and turns each unmet {@link AnnounceCondition} into a hold, a reason for
 * not being ready.
 *
 * <p>For a VIP that is announced to routers, the condition's effect selects the route. {@code
 * PENDING} delays the route, {@code DEGRADED} makes it less preferred, {@code EXHAUSTED} makes it
 * the last resort, and {@code FAILED} withdraws it. A director that can still serve some clients
 * does not withdraw the route, because all directors may have the same fault, and routers must then
 * keep using them.
 */
public final class VipReadinessConditions {
  private VipReadinessConditions() {}

  /**
   * The state of one service of the address.
   *
   * @param inPlane whether the data plane has loaded the service
   * @param quorate whether the service has its quorum
   * @param serves whether some server, which may be the sorry server, has clients or gets new ones
   * @param proven whether some server that gets clients has passed its checks, or has no checks
   * @param fallback what gets the clients in place of healthy servers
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
          service.reals().stream()
              .anyMatch(real -> real.weight() > 0 || real.exclusion().isDrained());
      return new Service(service.key(), inPlane, quorate && serves, serves, proven, fallback);
    }
  }

  /**
   * What gets the clients of a service with too few healthy servers: nothing, the sorry server, or
   * the failed servers ({@code fail_open}).
   */
  public enum Fallback {
    NONE,
    SORRY_SERVER,
    FAIL_OPEN
  }

  /**
   * Evaluates whether a loaded data plane is attached to the interfaces that an announced address
   * may need.
   */
  public static AnnounceCondition plane(DataPlane.Status status) {
    List<DataPlane.Attachment> interfaces = PlaneState.externalInterfaces(status);
    List<String> attached =
        interfaces.stream().filter(a -> a.hook() != null).map(DataPlane.Attachment::name).toList();
    if (attached.isEmpty() && !interfaces.isEmpty()) {
      DataPlane.Attachment first = interfaces.getFirst();
      return new AnnounceCondition(
          "plane",
          Effect.FAILED,
          "the forwarding plane is not attached to any interface; "
              + first.name()
              + ": "
              + first.reason());
    }
    // Any interface to which attaching has failed counts, because it is not known to which
    // interface the routers send.
    for (DataPlane.Attachment a : interfaces) {
      if (a.refused()) {
        return new AnnounceCondition(
            "plane",
            Effect.DEGRADED,
            "the forwarding plane is not attached to " + a.name() + ": " + a.reason(),
            "fix that, or choose another --xdp-mode");
      }
    }
    return new AnnounceCondition(
        "plane",
        Effect.MET,
        status.kind()
            + " forwards"
            + (attached.isEmpty() ? "" : " on " + joinFirstFew(attached, name -> name)));
  }

  /**
   * Evaluates whether the data plane has loaded the address's services.
   *
   * @param refusal why the data plane still uses an older table, or an empty string if it uses the
   *     current one
   */
  public static AnnounceCondition table(
      List<Service> services, String refusal, ServiceNameLookup names) {
    List<VirtualServer.Key> notLoaded = keys(services, s -> !s.inPlane);
    if (services.isEmpty()) {
      return new AnnounceCondition(
          "table",
          Effect.FAILED,
          "no service has this address",
          "correct it, or add its virtual_server");
    }
    if (!notLoaded.isEmpty()) {
      return new AnnounceCondition(
          "table",
          notLoaded.size() == services.size() ? Effect.FAILED : Effect.DEGRADED,
          "the forwarding plane has not loaded the service "
              + joinFirstFew(notLoaded, names::label)
              + "; 'sluice status' shows the reason in a separate warning");
    }
    return refusal.isEmpty()
        ? new AnnounceCondition(
            "table",
            Effect.MET,
            "active for " + joinFirstFew(keys(services, _ -> true), names::label))
        : new AnnounceCondition(
            "table", Effect.DEGRADED, "the forwarding plane still uses an older table: " + refusal);
  }

  /**
   * Evaluates whether the address's services have enough healthy servers.
   *
   * @param requireAll whether every service needs its quorum ({@code quorum_of all}); otherwise one
   *     is enough
   */
  public static AnnounceCondition quorum(
      List<Service> services, boolean requireAll, ServiceNameLookup names) {
    List<VirtualServer.Key> withoutQuorum = keys(services, s -> !s.quorate);
    boolean satisfied =
        withoutQuorum.isEmpty() || (!requireAll && withoutQuorum.size() < services.size());
    List<VirtualServer.Key> presumed = keys(services, s -> s.quorate && !s.proven);
    // Servers count as alive until their first checks, but that is no reason to take clients from
    // other directors. After a power failure, for example, a director is up before its servers, and
    // would attract clients that it cannot serve.
    if (satisfied
        && !presumed.isEmpty()
        && (requireAll || presumed.size() + withoutQuorum.size() == services.size())) {
      return new AnnounceCondition(
          "quorum",
          Effect.PENDING,
          "no server of " + joinFirstFew(presumed, names::label) + " has passed its checks yet");
    }
    String fallbackText = describeFallbacks(services, names);
    if (withoutQuorum.isEmpty()) {
      return new AnnounceCondition(
          "quorum",
          Effect.MET,
          services.isEmpty() ? "no service" : "every service has its quorum" + fallbackText);
    }
    String fact = "no quorum in " + joinFirstFew(withoutQuorum, names::label);
    if (satisfied) {
      return new AnnounceCondition(
          "quorum", Effect.MET, fact + ", but another service has its quorum" + fallbackText);
    }
    String remedy = ProblemFixTexts.whyService(withoutQuorum.getFirst());
    if (services.stream().anyMatch(s -> s.serves && s.proven)) {
      return new AnnounceCondition(
          "quorum", Effect.DEGRADED, fact + ", but some clients are served" + fallbackText, remedy);
    }
    return services.stream().anyMatch(Service::serves)
        ? new AnnounceCondition(
            "quorum",
            Effect.EXHAUSTED,
            fact + ", and no server that has passed its checks takes new clients" + fallbackText,
            remedy)
        : new AnnounceCondition(
            "quorum", Effect.FAILED, fact + ", and no server takes clients", remedy);
  }

  /** Returns whether the address would have its quorum if one healthy server were enough. */
  static boolean hasServerLeft(List<Service> services, boolean requireAll) {
    Predicate<Service> hasServer = s -> s.inPlane && s.serves && (s.proven || s.quorate);
    return requireAll
        ? services.stream().allMatch(hasServer)
        : services.stream().anyMatch(hasServer);
  }

  /**
   * Returns clauses to append to a message, which name the fallbacks that are in use. The string is
   * empty if there are none.
   */
  private static String describeFallbacks(List<Service> services, ServiceNameLookup names) {
    List<VirtualServer.Key> failingOpen = keys(services, s -> s.fallback == Fallback.FAIL_OPEN);
    List<VirtualServer.Key> usingSorryServer =
        keys(services, s -> s.fallback == Fallback.SORRY_SERVER);
    boolean singleService = services.size() == 1;
    return (failingOpen.isEmpty()
            ? ""
            : "; "
                + (singleService ? "" : "in " + joinFirstFew(failingOpen, names::label) + " ")
                + ServiceProblemFormatter.FAILS_OPEN)
        + (usingSorryServer.isEmpty()
            ? ""
            : "; "
                + (singleService ? "" : "in " + joinFirstFew(usingSorryServer, names::label) + " ")
                + "the sorry server takes all traffic");
  }

  private static List<VirtualServer.Key> keys(List<Service> services, Predicate<Service> filter) {
    return services.stream().filter(filter).map(Service::key).toList();
  }

  private static <T> String joinFirstFew(List<T> all, Function<T, String> label) {
    return Wording.abbreviate(all, 3, label);
  }
}
