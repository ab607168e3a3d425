package dev.sluice.lab;

import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * A layer-2 network of the lab, which acts as an Ethernet switch: a Linux bridge in a namespace of
 * its own.
 *
 * <p>A host is joined by a veth pair. One end is the host's device, {@code eth0} by default, and
 * the other end is a port of the bridge. At that port, tests pull the cable, drop frames and read
 * counters, which no program inside the host can influence. The methods run {@code ip} and similar
 * programs on the calling thread.
 */
public final class VirtualSwitch {
  private static final String BRIDGE = "br0";

  private final String name;
  private final String namespace;
  private final Map<String, String> ports = new HashMap<>();
  private int portCount;

  VirtualSwitch(String name, String namespace) {
    this.name = name;
    this.namespace = namespace;
    // Disable spanning tree and multicast snooping, so that frames pass at once and multicast
    // reaches every port, as with an unmanaged switch.
    ExternalCommand.ipBatch(
        namespace,
        "link add " + BRIDGE + " type bridge stp_state 0 forward_delay 0 mcast_snooping 0",
        "link set " + BRIDGE + " up");
  }

  /**
   * Connects a host to this switch with the device {@code eth0} and an address such as {@code
   * 172.29.88.224/24}.
   */
  public LabHost join(LabHost host, String addressAndLength) {
    return join(host, "eth0", addressAndLength);
  }

  /** Connects a host to this switch with the named device and an address. */
  public LabHost join(LabHost host, String device, String addressAndLength) {
    // Port names are never reused. Deleting a host's device also deletes its port.
    String port = "port" + ++portCount;
    ExternalCommand.ipBatch(
        namespace,
        "link add %s type veth peer name %s netns %s".formatted(port, device, host.namespace()),
        "link set %s master %s up".formatted(port, BRIDGE));
    ports.put(host.name() + "/" + device, port);
    ExternalCommand.ipBatch(
        host.namespace(),
        "addr add %s dev %s brd +".formatted(addressAndLength, device),
        "link set " + device + " up");
    return host;
  }

  /** Sets the MTU of all existing switch ports. The MTU of the hosts' devices is not changed. */
  public void mtu(int bytes) {
    for (String port : ports.values()) {
      ip("link", "set", port, "mtu", String.valueOf(bytes));
    }
  }

  /**
   * Makes a host's device behave like a physical network card, for native XDP. Frames arrive with
   * complete checksums and no larger than the MTU, and the switch accepts the frames that an XDP
   * program sends. Requires ethtool.
   */
  public void emulatePhysicalNic(LabHost host, String device) {
    acceptXdpFrames(host, device, true);
    setPortOffload(host, device, "tx", false);
  }

  /**
   * Sets whether the switch port accepts the frames that XDP programs send through the host's
   * device. It toggles GRO on the port, because a veth polls for XDP frames only while GRO is on.
   */
  public void acceptXdpFrames(LabHost host, String device, boolean on) {
    setPortOffload(host, device, "gro", on);
  }

  private void setPortOffload(LabHost host, String device, String feature, boolean on) {
    String port = port(host, device);
    ExternalCommand.run(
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

  /** Pulls a host's cable, so that its {@code eth0} loses the carrier. */
  public void cut(LabHost host) {
    cut(host, "eth0");
  }

  /** Pulls the cable of one device of a host. */
  public void cut(LabHost host, String device) {
    ip("link", "set", port(host, device), "down");
  }

  /** Plugs in the cable of a host's {@code eth0} again. */
  public void reconnect(LabHost host) {
    reconnect(host, "eth0");
  }

  /** Plugs the cable of one device in again. */
  public void reconnect(LabHost host, String device) {
    ip("link", "set", port(host, device), "up");
  }

  /**
   * Silently drops all frames of a host's {@code eth0}. The device keeps its carrier, so the host
   * does not notice.
   */
  public void isolate(LabHost host) {
    isolate(host, "eth0");
  }

  /**
   * Silently drops all frames of one device, by putting its bridge port into state 0 (disabled).
   */
  public void isolate(LabHost host, String device) {
    ExternalCommand.run(
            List.of(
                "bridge", "-n", namespace, "link", "set", "dev", port(host, device), "state", "0"))
        .orThrow();
  }

  /** Lets frames of an isolated host pass again. */
  public void readmit(LabHost host) {
    readmit(host, "eth0");
  }

  /**
   * Lets the frames of an isolated device pass again, by putting its bridge port into state 3
   * (forwarding).
   */
  public void readmit(LabHost host, String device) {
    ExternalCommand.run(
            List.of(
                "bridge", "-n", namespace, "link", "set", "dev", port(host, device), "state", "3"))
        .orThrow();
  }

  /**
   * Returns a host's traffic as counted at its switch port. The directions are the host's: received
   * is what the switch has sent to the host.
   */
  public DeviceCounters counters(LabHost host) {
    DeviceCounters port =
        DeviceCounters.of(
            LenientJson.parse(ip("-s", "-j", "link", "show", "dev", port(host)))
                .items()
                .getFirst());
    return new DeviceCounters(port.txBytes(), port.txPackets(), port.rxBytes(), port.rxPackets());
  }

  /**
   * Returns the file of the switch's own namespace, for {@code setns}. A packet socket in that
   * namespace can see the frames of every host.
   */
  public java.nio.file.Path namespaceFile() {
    return java.nio.file.Path.of("/run/netns", namespace);
  }

  /**
   * Puts the bridge device into promiscuous mode, so that it receives each forwarded frame once.
   *
   * @return the interface index of the bridge in {@link #namespaceFile}
   */
  public int enablePromiscuousMode() {
    ip("link", "set", BRIDGE, "promisc", "on");
    return (int)
        LenientJson.parse(ip("-j", "link", "show", "dev", BRIDGE))
            .items()
            .getFirst()
            .get("ifindex")
            .number();
  }

  /**
   * Starts tcpdump, which must be installed, on a host's switch port. No program on the host can
   * hide a frame from it there.
   */
  public LabProcess capture(LabHost host, String filter) {
    return host.lab()
        .start(
            host.name() + "-capture",
            List.of(
                "nsenter",
                "--net=/run/netns/" + namespace,
                "tcpdump",
                "-n",
                "-l",
                // Without this option tcpdump reads once a second, and misses the last packets
                // before it is stopped.
                "--immediate-mode",
                "-i",
                port(host),
                filter),
            Map.of());
  }

  private String port(LabHost host) {
    return port(host, "eth0");
  }

  /** Returns the name of the port of a host's device, in the switch's own namespace. */
  public String port(LabHost host, String device) {
    String port = ports.get(host.name() + "/" + device);
    if (port == null) {
      throw new LabException("%s of %s is not joined to %s".formatted(device, host, name));
    }
    return port;
  }

  private String ip(String... arguments) {
    List<String> command = new java.util.ArrayList<>(List.of("ip", "-n", namespace));
    command.addAll(List.of(arguments));
    return ExternalCommand.run(command).orThrow();
  }
}
