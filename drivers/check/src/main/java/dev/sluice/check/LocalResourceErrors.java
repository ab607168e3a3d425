package dev.sluice.check;

import dev.sluice.linux.Errno;

/**
 * Classifies the errno values that indicate a resource shortage on this host. A lack of file
 * descriptors, memory or source ports must not mark a server down, so attempts that hit one do not
 * count as failures.
 */
final class LocalResourceErrors {

  private LocalResourceErrors() {}

  /** Returns whether the errno means that no file descriptor is left. */
  static boolean isOutOfDescriptors(int errno) {
    return errno == Errno.EMFILE || errno == Errno.ENFILE;
  }

  /**
   * Returns whether the errno indicates a shortage on this host, and says nothing about the server.
   * From {@code connect}, EADDRNOTAVAIL can mean that no source port is free.
   */
  static boolean isLocalFault(int errno, boolean connecting) {
    return switch (errno) {
      case Errno.ENFILE, Errno.EMFILE, Errno.ENOMEM, Errno.ENOBUFS -> true;
      case Errno.EADDRNOTAVAIL -> connecting;
      default -> false;
    };
  }
}
