package dev.sluice.bench.rig;

/**
 * Generates a large configuration for benchmarks: many virtual servers with ten real servers each,
 * alternately with NAT and with direct routing. The last virtual server uses direct routing, and is
 * the one to which a benchmark's client connects.
 *
 * @param checked whether each real server has a TCP_CHECK
 */
public record ManyServices(int services, boolean checked) {
  /** The real servers of each. */
  public static final int REALS = 10;

  /** The network of the services' addresses, on the director. */
  public static final String VIPS = "10.97.0.0/16";

  /** The network of 250 real servers on the link, for direct routing; all are one host. */
  public static final String NEAR = "10.96.0.0/17";

  /** The network of 32,000 real servers behind that host, for NAT. */
  public static final String FAR = "10.96.128.0/17";

  /** The address where a client asks. */
  public String lastVip() {
    return vip(services - 1);
  }

  private static String vip(int service) {
    return "10.97.%d.%d".formatted(service / 250, 1 + service % 250);
  }

  /**
   * Returns the {@code virtual_server} blocks.
   *
   * @param lastWeight the weight of the last service's first real server; the service's other
   *     servers have weight 0
   */
  public String text(int lastWeight) {
    var text = new StringBuilder();
    for (int i = 0; i < services; i++) {
      boolean last = i == services - 1;
      boolean direct = i % 2 == (services - 1) % 2;
      text.append("virtual_server ").append(vip(i)).append(" 80 {\n  lb_algo rr\n  lb_kind ");
      text.append(direct ? "DR" : "NAT").append("\n  protocol TCP\n");
      for (int j = 0; j < REALS; j++) {
        int index = i * REALS + j;
        int network = direct ? 0 : 128 + index / 250 % 128;
        text.append(
            "  real_server 10.96.%d.%d 80 {\n    weight ".formatted(network, 1 + index % 250));
        text.append(last ? (j == 0 ? lastWeight : 0) : 1).append('\n');
        text.append(checked ? "    TCP_CHECK {\n      connect_timeout 3\n    }\n" : "");
        text.append("  }\n");
      }
      text.append("}\n");
    }
    return text.toString();
  }
}
