package dev.sluice.api.rollout;

import io.avaje.jsonb.Json;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What new configuration files require of one director and of its real servers. The daemon reports
 * it as part of a {@link ChangePreview}, and {@code apply --all} verifies these requirements before
 * it applies the files.
 *
 * @param compared the paths of the scripts, certificates, keys, tokens and lists that the files
 *     name and that must be identical on every director
 * @param references the named files that are below the configuration's folder
 * @param vrrpKeys those of the {@code compared} paths that are keys of {@code auth_hmac}
 * @param effectSeconds how long it takes until the new contents of replaced files show in the
 *     status
 */
@Json
public record Inspection(
    List<Fault> faults,
    List<String> compared,
    List<VipUse> vips,
    List<NewCheck> newChecks,
    List<Reference> references,
    List<String> vrrpKeys,
    int effectSeconds) {

  /**
   * A health check that is new or changed on an existing server.
   *
   * @param service the service as {@link ChangePreview.Server} names it
   * @param type the check's keyword
   * @param endpoints the servers that have the identical check; empty if all have it
   */
  @Json
  public record NewCheck(String service, String type, List<String> endpoints) {}

  /**
   * A file that the new configuration names.
   *
   * @param name the path relative to the configuration's folder
   * @param automatic whether the file is a script or a certificate, and so is copied without a
   *     request
   * @param present whether the director has a file of this name
   * @param inUse whether the running configuration names the file too
   * @param secret whether the file is a key, a token or another credential
   */
  @Json
  public record Reference(
      String name, boolean automatic, boolean present, boolean inUse, boolean secret) {}

  /**
   * An error in the new files, or something that they name and the director lacks.
   *
   * @param id identifies the fault on every director, regardless of the line's position in the file
   * @param known whether the running configuration has the same fault
   * @param missing whether the fault concerns a script or another file
   */
  @Json
  public record Fault(String id, String text, boolean known, boolean missing) {}

  /**
   * Real servers that would get the packets for a VIP for the first time, or in a new way, and that
   * therefore are probed.
   *
   * @param pool the service as {@link ChangePreview.Server} names it; a group of services has
   *     several VIPs
   * @param service this VIP with its port and protocol, for messages
   * @param port the port at which the packets arrive on the servers
   * @param servers the addresses of the servers
   * @param discovers whether the servers that discovery finds are new too
   * @param witnesses some servers that already get such packets
   * @param obstacle why the servers cannot be probed; null if they can
   * @param way how the servers get the packets; null for direct routing
   * @param witnessWay how the witnesses have got them so far; null for direct routing
   */
  @Json
  public record VipUse(
      String pool,
      String service,
      String vip,
      int port,
      List<String> servers,
      boolean discovers,
      List<String> witnesses,
      @Nullable String obstacle,
      VipProbe.@Nullable Way way,
      VipProbe.@Nullable Way witnessWay) {
    /** Returns whether the way is NAT or full NAT. */
    public boolean translates() {
      return way != null && way.translates();
    }
  }
}
