package dev.sluice.cli.realserver;

import java.net.InetAddress;
import java.util.List;
import java.util.Optional;

/**
 * The kernel operations that {@link RealServerSetup} needs: addresses, links, modules and sysctls.
 * {@link LiveKernelSettings} is the real implementation, and tests use a fake.
 */
public interface KernelSettings {

  /**
   * An address that is assigned to an interface.
   *
   * @param device the interface's name
   */
  record AssignedAddress(String device, InetAddress address, int prefixLength) {}

  /**
   * Returns whether this process has CAP_NET_ADMIN, which it needs to change addresses and sysctls.
   */
  boolean mayConfigure();

  /**
   * Returns the ID of the current boot. Kernel settings do not survive a reboot, so the undo log is
   * valid only for one ID.
   */
  String bootId();

  /**
   * Returns the inode number of the network namespace, which is unique only while the namespace
   * exists.
   */
  long namespace();

  /** Returns the addresses of all interfaces. */
  List<AssignedAddress> addresses();

  /**
   * Adds a host address (/32 or /128) to an interface. An IPv6 address is added without duplicate
   * address detection.
   */
  void addAddress(String device, InetAddress address);

  /** Removes a host address from an interface. */
  void removeAddress(String device, InetAddress address);

  /** Returns whether an interface is up, or empty if there is no interface of this name. */
  Optional<Boolean> linkUp(String name);

  /** Sets a link up or down. */
  void setLink(String name, boolean up);

  /**
   * Tries to load a kernel module. A failure is ignored, because the module may be built into the
   * kernel.
   */
  void loadModule(String name);

  /** Returns the value of the sysctl with this dotted name, or empty if it does not exist. */
  Optional<String> sysctl(String name);

  /** Sets the sysctl with this dotted name. */
  void setSysctl(String name, String value);
}
