package dev.sluice.floating;

import dev.sluice.announce.provider.ProviderAnswer;
import dev.sluice.announce.provider.ProviderAnswer.Reason;
import dev.sluice.config.model.address.FloatingAddress;
import java.net.InetAddress;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** A Floating IP of Hetzner Cloud. For IPv6 that is the /64 which has the address. */
final class HetznerFloating implements Provider {
  private final HetznerApi hetzner;
  private final InetAddress address;
  private @Nullable String path;

  HetznerFloating(FloatingAddress settings) {
    this.hetzner = new HetznerApi(settings);
    this.address = settings.address();
  }

  private String path() throws Refusal {
    if (path == null) {
      Json found =
          hetzner.find("floating_ips", one -> HetznerApi.contains(one.get("ip").text(), address));
      if (found == null) {
        throw new Refusal(Reason.DENIED, "the token's project has no such Floating IP");
      }
      path = "/floating_ips/" + found.get("id").number();
    }
    return path;
  }

  private @Nullable Long server() throws Refusal {
    try {
      Json server = hetzner.api.get(path()).get("floating_ip").object().get("server");
      return server.isNull() ? null : server.number();
    } catch (Refusal e) {
      if (e.code.equals("not_found")) {
        path = null;
      }
      throw e;
    }
  }

  @Override
  public ProviderAnswer.Holder holder() throws Refusal {
    return hetzner.holder(server());
  }

  @Override
  public void take() throws Refusal {
    try {
      assign();
    } catch (Refusal e) {
      if (!e.code.equals("floating_ip_assigned")) {
        throw e;
      }
      // The error does not say to whom.
      if (!Objects.equals(server(), hetzner.self())) {
        hetzner.act(path() + "/actions/unassign", Map.of());
        assign();
      }
    }
  }

  private void assign() throws Refusal {
    hetzner.act(path() + "/actions/assign", Map.of("server", hetzner.self()));
  }

  @Override
  public void checkPermission() throws Refusal {
    // A wrong server_id would otherwise show only in the failover.
    Json _ = hetzner.api.get("/servers/" + hetzner.self());
    hetzner.checkWritable(path());
    if (Objects.equals(hetzner.api.get(path()).get("floating_ip").get("blocked").value(), true)) {
      throw new Refusal(Reason.DENIED, "Hetzner has blocked the address");
    }
  }
}
