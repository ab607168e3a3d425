package dev.sluice.diagnose.firewall;

import dev.sluice.lab.ExternalCommand;
import dev.sluice.lab.Lab;
import dev.sluice.lab.LabHost;
import dev.sluice.linux.NetworkNamespace;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import org.junit.jupiter.api.Assumptions;

/** A network namespace into which tests load rules with the real tools. */
final class KernelFirewall implements AutoCloseable {
  private final Lab lab;
  final LabHost host;

  KernelFirewall() {
    Assumptions.assumeTrue("root".equals(System.getProperty("user.name")), "needs root");
    Assumptions.assumeTrue(ExternalCommand.find("nft").isPresent(), "needs nftables");
    Assumptions.assumeTrue(ExternalCommand.find("iptables-legacy").isPresent(), "needs iptables");
    lab = Lab.open();
    host = lab.host("lb");
    host.ip("link", "add", "eth0", "type", "veth", "peer", "name", "eth1");
  }

  /** Gives a text to a command, such as {@code nft -f -} or {@code iptables-nft-restore}. */
  void load(String command, String text) {
    var words = new ArrayList<>(List.of("ip", "netns", "exec", host.namespace()));
    words.addAll(List.of(command.split(" ", -1)));
    String _ = ExternalCommand.run(words, text + "\n", Lab.AWAIT_TIMEOUT).orThrow();
  }

  void nft(String rules) {
    load("nft -f -", "flush ruleset\n" + rules);
  }

  /** Calls something in the namespace. */
  <T> T inside(Callable<T> task) {
    try {
      return NetworkNamespace.in(host.namespaceFile(), task);
    } catch (Exception e) {
      throw new IllegalStateException(e);
    }
  }

  @Override
  public void close() {
    lab.close();
  }
}
