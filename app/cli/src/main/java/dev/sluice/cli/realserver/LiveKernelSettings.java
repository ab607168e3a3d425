package dev.sluice.cli.realserver;

import dev.sluice.api.command.CommandException;
import dev.sluice.linux.Capabilities;
import dev.sluice.linux.Capability;
import dev.sluice.linux.Errno;
import dev.sluice.linux.NetworkNamespace;
import dev.sluice.linux.SyscallException;
import dev.sluice.linux.Sysctl;
import dev.sluice.linux.netlink.InterfaceAddress;
import dev.sluice.linux.netlink.Link;
import dev.sluice.linux.netlink.RtnetlinkClient;
import dev.sluice.linux.process.HostToolRunner;
import java.io.IOException;
import java.net.Inet4Address;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Implements {@link KernelSettings} for this host, with netlink, {@code /proc/sys} and modprobe. It
 * works in the network namespace of the calling thread, and owns a netlink socket until it is
 * closed.
 */
public final class LiveKernelSettings implements KernelSettings, AutoCloseable {
  private final RtnetlinkClient netlink = RtnetlinkClient.open();

  @Override
  public boolean mayConfigure() {
    return Capabilities.has(Capability.NET_ADMIN);
  }

  @Override
  public String bootId() {
    return Sysctl.read("kernel.random.boot_id").orElse("unknown");
  }

  @Override
  public long namespace() {
    return NetworkNamespace.currentInode();
  }

  @Override
  public List<AssignedAddress> addresses() {
    Map<Integer, String> names = new HashMap<>();
    netlink.links().forEach(link -> names.put(link.index(), link.name()));
    return netlink.addresses().stream()
        .map(a ->
            new AssignedAddress(
                names.getOrDefault(a.ifindex(), "?"), a.address(), a.prefixLength()))
        .toList();
  }

  @Override
  public void addAddress(String device, InetAddress address) {
    boolean _ = netlink.addAddress(hostAddress(device, address));
  }

  @Override
  public void removeAddress(String device, InetAddress address) {
    boolean _ = netlink.deleteAddress(hostAddress(device, address));
  }

  /**
   * Describes a host address. An IPv4 address gets host scope, so that the kernel never chooses it
   * as the source of a connection that this host opens. The kernel determines the scope of an IPv6
   * address itself.
   */
  private InterfaceAddress hostAddress(String device, InetAddress address) {
    boolean four = address instanceof Inet4Address;
    return new InterfaceAddress(
        requireLink(device).index(),
        address,
        four ? 32 : 128,
        null,
        null,
        four ? InterfaceAddress.SCOPE_HOST : InterfaceAddress.SCOPE_GLOBAL,
        four ? 0 : InterfaceAddress.NODAD,
        0);
  }

  private Link requireLink(String name) {
    return netlink
        .link(name)
        .orElseThrow(() -> CommandException.failed("there is no interface " + name + " here"));
  }

  @Override
  public Optional<Boolean> linkUp(String name) {
    return netlink.link(name).map(Link::up);
  }

  @Override
  public void setLink(String name, boolean up) {
    netlink.setUp(requireLink(name).index(), up);
  }

  @Override
  public void loadModule(String name) {
    for (String modprobe : List.of("/usr/sbin/modprobe", "/sbin/modprobe")) {
      if (Files.isExecutable(Path.of(modprobe))) {
        try {
          var _ = HostToolRunner.run(Duration.ofMinutes(1), List.of(modprobe, "--quiet", name));
        } catch (IOException e) {
          // The caller detects a failure by checking whether the module's interface has appeared.
        }
        return;
      }
    }
  }

  @Override
  public Optional<String> sysctl(String name) {
    return Sysctl.read(name);
  }

  @Override
  public void setSysctl(String name, String value) {
    try {
      Sysctl.write(name, value);
    } catch (SyscallException e) {
      boolean readOnly = e.is(Errno.EACCES) || e.is(Errno.EINVAL);
      throw CommandException.failed(
          e.getMessage()
              + (readOnly ? "; in a container /proc/sys is read-only: set it from outside" : ""));
    }
  }

  @Override
  public void close() {
    netlink.close();
  }
}
