package dev.sluice.linux;

import dev.sluice.linux.testing.TestNet;
import java.util.concurrent.Callable;

/**
 * A {@link TestNet} of two namespaces and a veth pair: "left" 10.77.0.1/24 in the one, "right"
 * 10.77.0.2/24 in the other.
 */
public final class TwoNamespaces implements AutoCloseable {
  private final TestNet net;
  public final String left;
  public final String right;

  private TwoNamespaces(TestNet net) {
    this.net = net;
    left = net.namespace("l");
    right = net.namespace("r");
    TestNet.connect(left, "left", right, "right");
    configure(left, "left", "10.77.0.1/24");
    configure(right, "right", "10.77.0.2/24");
  }

  public static TwoNamespaces make() {
    var net = new TestNet();
    try {
      return new TwoNamespaces(net);
    } catch (RuntimeException | AssertionError e) {
      net.close();
      throw e;
    }
  }

  private static void configure(String namespace, String device, String address) {
    TestNet.ip("-n", namespace, "address", "add", address, "dev", device);
    // The kernel notices a carrier up to a second later, and drops packets until then.
    TestNet.await(
        "the carrier of " + device,
        () -> TestNet.ip("-n", namespace, "link", "show", device).contains("state UP"),
        () -> TestNet.ip("-n", namespace, "link"));
  }

  /** Runs something in the left one, on a thread of its own. */
  public <T> T inLeft(Callable<T> task) throws Exception {
    return NetworkNamespace.in(NetworkNamespace.named(left), task);
  }

  public <T> T inRight(Callable<T> task) throws Exception {
    return NetworkNamespace.in(NetworkNamespace.named(right), task);
  }

  @Override
  public void close() {
    net.close();
  }
}
