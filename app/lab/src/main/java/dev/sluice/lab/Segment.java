package dev.sluice.lab;

import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * One layer-2 network: a bridge in a namespace of its own. A host is joined by a veth pair whose
 * inner end is the host's {@code eth0}; the outer end is a port of the bridge, where the lab cuts
 * cables and reads counters that no program inside the host can influence.
 */
public final class Segment {
  private static final String BRIDGE = "br0";

  private final String name;
  private final String namespace;
  private final Map<String, String> ports = new HashMap<>();
  private int joined;

  Segment(String name, String namespace) {
    this.name = name;
    this.namespace = namespace;
    // No spanning tree, no snooping: a frame passes at once and multicast goes everywhere, as
    // through a plain switch.
    Command.ipBatch(
        namespace,
        "link add " + BRIDGE + " type bridge stp_state 0 forward_delay 0 mcast_snooping 0",
        "link set " + BRIDGE + " up");
  }

  /** Joins a host to this segment as {@code eth0} with an address, as {@code 172.29.88.224/24}. */
  public Host join(Host host, String addressAndLength) {
    return join(host, "eth0", addressAndLength);
  }

  /** Joins a host to this segment with a device of that name. */
  public Host join(Host host, String device, String addressAndLength) {
    // A device that was deleted took its port with it; the next one has another name.
    String port = "port" + ++joined;
    Command.ipBatch(
        namespace,
        "link add %s type veth peer name %s netns %s".formatted(port, device, host.namespace()),
        "link set %s master %s up".formatted(port, BRIDGE));
    ports.put(host.name() + "/" + device, port);
    Command.ipBatch(
        host.namespace(),
        "addr add %s dev %s brd +".formatted(addressAndLength, device),
        "link set " + device + " up");
    return host;
  }

  /**
   * Lets frames with so many bytes of payload pass; the hosts' devices have an MTU of their own.
   */
  public void mtu(int bytes) {
    for (String port : ports.values()) {
      ip("link", "set", port, "mtu", String.valueOf(bytes));
    }
  }

  /**
   * Makes a host's device like a network card, for native XDP: frames come as on a cable, with
   * their checksums and no longer than the MTU, and those that an XDP program sends are taken (a
   * veth polls for them only with GRO). Needs ethtool.
   */
  public void asHardware(Host host, String device) {
    takeFrames(host, device, true);
    offload(host, device, "tx", false);
  }

  /** Whether the device sends what XDP programs on others redirect to it. */
  public void takeFrames(Host host, String device, boolean on) {
    offload(host, device, "gro", on);
  }

  private void offload(Host host, String device, String feature, boolean on) {
    String port = port(host, device);
    Command.run(
            List.of(
                "ip",
                "netns",
                "exec",
                namespace,
                "ethtool",
                "-K",
                port,
                feature,
                on ? "on" : "off"))
        .orThrow();
  }

  /** Pulls the cable of a host: its {@code eth0} loses the carrier. */
  public void cut(Host host) {
    cut(host, "eth0");
  }

  /** Pulls the cable of one device of a host. */
  public void cut(Host host, String device) {
    ip("link", "set", port(host, device), "down");
  }

  /** Plugs the cable in again. */
  public void mend(Host host) {
    mend(host, "eth0");
  }

  /** Plugs the cable of one device in again. */
  public void mend(Host host, String device) {
    ip("link", "set", port(host, device), "up");
  }

  /** Drops every frame of a host silently: it keeps its carrier and does not notice. */
  public void isolate(Host host) {
    isolate(host, "eth0");
  }

  /** Drops every frame of one device of a host silently. */
  public void isolate(Host host, String device) {
    Command.run(
            List.of(
                "bridge", "-n", namespace, "link", "set", "dev", port(host, device), "state", "0"))
        .orThrow();
  }

  /** Lets frames of an isolated host pass again. */
  public void readmit(Host host) {
    readmit(host, "eth0");
  }

  /** Lets frames of an isolated device of a host pass again. */
  public void readmit(Host host, String device) {
    Command.run(
            List.of(
                "bridge", "-n", namespace, "link", "set", "dev", port(host, device), "state", "3"))
        .orThrow();
  }

  /**
   * The traffic of a host as the switch saw it, in the host's directions: received is what the
   * switch sent to it.
   */
  public Counters counters(Host host) {
    Counters port =
        Counters.of(
            Json.parse(ip("-s", "-j", "link", "show", "dev", port(host))).items().getFirst());
    return new Counters(port.txBytes(), port.txPackets(), port.rxBytes(), port.rxPackets());
  }

  /** The switch's own namespace, as {@code setns} takes it: who listens there hears every host. */
  public java.nio.file.Path namespaceFile() {
    return java.nio.file.Path.of("/run/netns", namespace);
  }

  /**
   * Lets the switch's own device hear every frame that it forwards, once each.
   *
   * @return the device's number in {@link #namespaceFile}
   */
  public int listen() {
    ip("link", "set", BRIDGE, "promisc", "on");
    return (int)
        Json.parse(ip("-j", "link", "show", "dev", BRIDGE))
            .items()
            .getFirst()
            .get("ifindex")
            .number();
  }

  /**
   * Starts tcpdump (which must be installed) on a host's port, seen from the switch: no program on
   * the host can hide a frame from it.
   */
  public LabProcess capture(Host host, String filter) {
    return host.lab()
        .start(
            host.name() + "-capture",
            List.of(
                "nsenter",
                "--net=/run/netns/" + namespace,
                "tcpdump",
                "-n",
                "-l",
                // Else it reads once a second, and misses the last packets before its end.
                "--immediate-mode",
                "-i",
                port(host),
                filter),
            Map.of());
  }

  private String port(Host host) {
    return port(host, "eth0");
  }

  private String port(Host host, String device) {
    String port = ports.get(host.name() + "/" + device);
    if (port == null) {
      throw new LabException("%s of %s is not joined to %s".formatted(device, host, name));
    }
    return port;
  }

  private String ip(String... arguments) {
    List<String> command = new java.util.ArrayList<>(List.of("ip", "-n", namespace));
    command.addAll(List.of(arguments));
    return Command.run(command).orThrow();
  }
}
