package dev.sluice.bench.rig;

import dev.sluice.lab.ExternalCommand;
import dev.sluice.lab.LabHost;
import java.nio.file.Path;
import java.util.List;

/**
 * Makes a lab server decapsulate tunneled packets, for benchmarks of the forwarding method TUN. It
 * compiles the BPF program of the scenario tests and attaches it at tc, because not every kernel
 * has tunnel devices.
 */
public final class TunnelEnd {
  private static final String SOURCE =
      "testing/scenarios/src/test/resources/dev/sluice/lab/unwrap.bpf.c";

  private TunnelEnd() {}

  /** Attaches it to the server's eth0. */
  public static void at(LabHost server, Path checkout) {
    String object = server.lab().folder("bpf").resolve("unwrap.o").toString();
    // The headers of asm/ lie in a folder named by the architecture.
    String compile =
        "clang -g -O2 -target bpf -I/usr/include/$(uname -m)-linux-gnu -c \"$0\" -o \"$1\"";
    String source = checkout.resolve(SOURCE).toString();
    String _ = ExternalCommand.run(List.of("sh", "-c", compile, source, object)).orThrow();
    server.exec("tc", "qdisc", "add", "dev", "eth0", "clsact");
    server.exec(
        "tc", "filter", "add", "dev", "eth0", "ingress", "bpf", "da", "obj", object, "sec", "tc");
  }
}
