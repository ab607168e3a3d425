package dev.sluice.diagnose.symptom;

import dev.sluice.api.problem.Problem;
import dev.sluice.api.problem.ProblemCode;
import dev.sluice.api.problem.Subject;
import dev.sluice.linux.Addresses;
import dev.sluice.vrrp.VrrpCounter;
import java.net.InetAddress;
import java.util.List;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * A VRRP advert that one of our instances received and rejected, usually because the two routers
 * are configured differently. {@code DroppedAdvertTracker} lists the current ones; this record
 * turns them into problems with a fix.
 *
 * @param instance the instance that dropped the advert
 * @param text the reason, as a message for the operator
 */
public record DroppedAdvert(String instance, InetAddress sender, VrrpCounter reason, String text) {

  /** Returns one problem for each instance that drops some of these adverts. */
  public static List<Problem> problems(List<DroppedAdvert> adverts) {
    return adverts.stream()
        .collect(Collectors.groupingBy(DroppedAdvert::instance, TreeMap::new, Collectors.toList()))
        .values()
        .stream()
        .map(DroppedAdvert::problem)
        .toList();
  }

  private static Problem problem(List<DroppedAdvert> ofInstance) {
    return ProblemCode.ADVERT_DROPPED.of(
        Subject.of(Subject.Kind.INSTANCE, ofInstance.getFirst().instance),
        ofInstance.stream().map(DroppedAdvert::fact).collect(Collectors.joining("; ")),
        ofInstance.stream()
            .map(DroppedAdvert::remedy)
            .distinct()
            .collect(Collectors.joining("; ")));
  }

  private String fact() {
    return instance + " drops the adverts of " + Addresses.text(sender) + ": " + text;
  }

  /** Returns advice on how to make the configurations of the two routers agree. */
  public String remedy() {
    return switch (reason) {
      case AUTH_INVALID_TYPE, AUTH_TYPE_MISMATCH, AUTH_FAILURE -> same("auth_type and auth_pass");
      case HMAC_STALE ->
          "synchronize the clocks of both machines, or raise time_window in auth_hmac";
      case HMAC_MISSING, HMAC_MALFORMED, HMAC_UNKNOWN_KEY, HMAC_BAD, HMAC_REPLAY ->
          same("auth_hmac settings and keys");
      case VERSION -> same("vrrp_version");
      case ADVERT_INTERVAL -> same("advert_int");
      case CHECKSUM, CHECKSUM_STYLE -> same("v3_checksum_as_v2 and old_unicast_checksum");
      case TTL ->
          "put both machines on one link, or list the other machine in unicast_peer on both";
      case DESTINATION_KIND -> "use unicast_peer on both machines, or on neither";
      case UNICAST_SOURCE ->
          "list the other machine in unicast_peer on both, and check min_ttl and max_ttl";
      case OWN_SOURCE ->
          "unicast_peer must be the other machine's address, and unicast_src_ip or mcast_src_ip the machine's own; if one machine is a clone, give it its own address";
      case OTHER_GROUP ->
          "if it is your other director, write the same virtual_ipaddress into both files; else"
              + " give one of the two groups another virtual_router_id (in CARP: another VHID)";
      case OWNER_IGNORED -> "give priority 255 to only one of the two machines";
      default -> same("vrrp_instance settings (except state and priority)");
    };
  }

  private static String same(String what) {
    return "use the same " + what + " on both machines, and reload";
  }
}
