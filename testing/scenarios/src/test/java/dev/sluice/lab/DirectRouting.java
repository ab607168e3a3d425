package dev.sluice.lab;

import java.util.List;
import java.util.Map;

/** A client, one director in LVS-DR mode and three real servers on one segment. */
final class DirectRouting {
  static final String VIP = "10.91.0.100";
  static final String CLIENT = "10.91.0.9";
  static final List<String> REALS = List.of("10.91.0.11", "10.91.0.12", "10.91.0.13");
  static final List<Integer> WEIGHTS = List.of(3, 2, 1);
  static final String VRRP =
      """
      vrrp_instance web {
        state MASTER
        interface eth0
        virtual_router_id 51
        priority 150
        version 3
        advert_int 0.3
        virtual_ipaddress {
          10.91.0.100/24
        }
      }
      """;

  /**
   * A client's kernel begins with other source ports every ten seconds, and may come upon those of
   * a moment ago. By default such a connection goes to the server of the old one, out of turn.
   */
  static final String EACH_IN_TURN =
      """
      lvs_settings {
        conn_reuse_mode 3
      }
      """;

  final Lab lab;
  final VirtualSwitch segment;
  final LabHost client;
  final LabDirector director;
  final List<LabHost> webs;

  private DirectRouting(Lab lab) {
    this.lab = lab;
    this.segment = lab.segment("lan");
    this.client = segment.join(lab.host("client"), CLIENT + "/24");
    LabHost host = segment.join(lab.host("director"), "10.91.0.1/24");
    this.director = LabDirector.of(host, Requirements.sluice(), configuration(WEIGHTS));
    this.webs =
        List.of(
            segment.join(lab.host("web01"), REALS.get(0) + "/24").hideVip(VIP),
            segment.join(lab.host("web02"), REALS.get(1) + "/24").hideVip(VIP),
            segment.join(lab.host("web03"), REALS.get(2) + "/24").hideVip(VIP));
  }

  /** The network; no daemon and no web server runs yet. */
  static DirectRouting build(Lab lab) {
    return new DirectRouting(lab);
  }

  /** The network with web servers and a daemon that serve. */
  static DirectRouting serving(Lab lab) {
    var net = build(lab);
    net.webs.forEach(web -> LabWebServer.start(web, 80, 2_000));
    net.startDirector();
    return net;
  }

  /** Starts the daemon and waits until it is MASTER and all real servers passed their checks. */
  void startDirector() {
    director.start();
    awaitServing();
  }

  /** Waits until the daemon is MASTER and all real servers passed their checks. */
  void awaitServing() {
    director.awaitMaster("web", VIP);
    for (String real : REALS) {
      awaitReal(real, "up");
    }
  }

  void awaitReal(String address, String state) {
    director.awaitReal(address, state);
  }

  /** A client that asks every 20 ms and never stops. */
  HttpTrafficProbe load() {
    HttpTrafficProbe probe =
        HttpTrafficProbe.start(client, new HttpTrafficProbe.Plan(VIP, 80, "/", 20, 5_000, 0));
    probe.awaitResponses(10, Lab.AWAIT_TIMEOUT);
    return probe;
  }

  /** The requests per server when {@code requests} are shared by weight exactly. */
  static Map<String, Integer> exactShares(int requests, int... weights) {
    var shares = new java.util.TreeMap<String, Integer>();
    int sum = java.util.Arrays.stream(weights).sum();
    for (int i = 0; i < weights.length; i++) {
      if (weights[i] > 0) {
        shares.put("web0" + (i + 1), requests * weights[i] / sum);
      }
    }
    return shares;
  }

  static String configuration(List<Integer> weights) {
    var reals = new StringBuilder();
    for (int i = 0; i < weights.size(); i++) {
      reals.append(
          """
          real_server %s 80 {
            weight %d
            TCP_CHECK {
              connect_timeout 2
              retry 1
              delay_before_retry 1
            }
          }
          """
              .formatted(REALS.get(i), weights.get(i)));
    }
    return VRRP
        + """
        virtual_server %s 80 {
          delay_loop 1
          lb_algo wrr
          lb_kind DR
          protocol TCP
        %s}
        """
            .formatted(VIP, reals);
  }
}
