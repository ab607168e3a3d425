package dev.sluice.lab.floating;

import dev.sluice.announce.provider.FloatingIpClient;
import dev.sluice.announce.provider.FloatingIpOperation;
import dev.sluice.announce.provider.FloatingIpResponse;
import dev.sluice.config.ConfigEnvironment;
import dev.sluice.config.ConfigLoader;
import dev.sluice.config.model.address.FloatingAddress;
import dev.sluice.floating.Providers;
import dev.sluice.lab.Lab;
import dev.sluice.lab.LabHost;
import dev.sluice.linux.NetworkNamespace;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.Callable;

/** Server 1 and its router. It has no default route, and every block names both doubles' URLs. */
final class Tenant {
  final LabHost router;
  final LabHost server;
  final Path tokenFile;

  Tenant(Lab lab) throws IOException {
    var lan = lab.segment("lan");
    router = lan.join(lab.host("router"), Cloud.ROUTER + "/24");
    server = lan.join(lab.host("lb1"), "10.95.0.1/24");
    tokenFile = Files.writeString(lab.folder("token").resolve("token"), "first-secret\n");
  }

  /** A file with one floating address. */
  static String file(String address, String endpoint, String lines) {
    return """
    vrrp_instance web {
      interface eth0
      virtual_router_id 51
      unicast_peer {
        10.95.0.2
      }
      virtual_ipaddress {
        10.95.0.100
      }
    }
    floating_address %s {
      endpoint %s
      metadata_endpoint %s
      %s
    }
    """
        .formatted(address, endpoint, Cloud.URL, lines);
  }

  /** The client of a block; its calls come from the server's namespace. */
  FloatingIpClient client(String address, String endpoint, String lines) {
    return client(file(address, endpoint, lines), new Providers());
  }

  /** The client of a file's first block. Those of the same {@code providers} share accounts. */
  FloatingIpClient client(String text, Providers providers) {
    FloatingAddress settings =
        inside(() -> ConfigLoader.parse("test.conf", text, ConfigEnvironment.ofThisHost()))
            .configuration()
            .floatingAddresses()
            .getFirst();
    FloatingIpClient client = providers.open(settings);
    return call -> inside(() -> client.call(call));
  }

  private <T> T inside(Callable<T> call) {
    try {
      return NetworkNamespace.in(server.namespaceFile(), call);
    } catch (Exception e) {
      throw new AssertionError(e);
    }
  }

  /** The holder's ID; else the whole answer. */
  static String holder(FloatingIpClient client) {
    FloatingIpResponse answer = client.call(FloatingIpOperation.READ);
    return answer instanceof FloatingIpResponse.Holder read
        ? String.valueOf(read.holder())
        : answer.toString();
  }
}
