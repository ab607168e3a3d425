package dev.sluice.api.rollout;

import io.avaje.jsonb.Json;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What offered files need of one director and of the servers.
 *
 * @param compared the paths of the scripts, certificates, keys, tokens and lists that they name,
 *     and that are to be the same on every director
 */
@Json
public record Inspection(List<Fault> faults, List<String> compared, List<VipUse> vips) {
  /**
   * An error of the files, or something that they name and the director lacks.
   *
   * @param id the same on each director, and wherever the line stands
   * @param known whether the running files have it too
   * @param missing whether it is about a script or another file
   */
  @Json
  public record Fault(String id, String text, boolean known, boolean missing) {}

  /**
   * Servers that would newly get packets for a VIP unchanged, so that they must accept it.
   *
   * @param pool the service as {@link ChangePreview.Server} names it; a group has several VIPs
   * @param service this VIP, port and protocol, for people
   * @param servers their addresses
   * @param discovers whether the servers that discovery finds are new, too
   * @param witnesses some servers that get such packets already
   * @param obstacle why they cannot be probed; null: they can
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
      @Nullable String obstacle) {}
}
