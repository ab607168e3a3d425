package dev.sluice.linux;

import static dev.sluice.linux.Sys.address;
import static java.lang.foreign.MemoryLayout.PathElement.groupElement;
import static java.lang.foreign.ValueLayout.ADDRESS;
import static java.lang.foreign.ValueLayout.JAVA_INT;

import java.io.IOException;
import java.lang.foreign.Arena;
import java.lang.foreign.MemoryLayout;
import java.lang.foreign.MemorySegment;
import java.lang.foreign.StructLayout;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Provides the name of this host, either as the kernel has it or fully qualified through
 * getaddrinfo(3). Both methods run on the calling thread, and the second may block on DNS.
 */
public final class HostName {
  private static final int AI_CANONNAME = 2;

  /** {@code struct addrinfo}. */
  private static final StructLayout ADDRINFO =
      MemoryLayout.structLayout(
          JAVA_INT.withName("ai_flags"),
          JAVA_INT.withName("ai_family"),
          JAVA_INT.withName("ai_socktype"),
          JAVA_INT.withName("ai_protocol"),
          JAVA_INT.withName("ai_addrlen"),
          MemoryLayout.paddingLayout(4),
          ADDRESS.withName("ai_addr"),
          ADDRESS.withName("ai_canonname"),
          ADDRESS.withName("ai_next"));

  private static final int MAX_NAME_BYTES = 1025; // NI_MAXHOST

  private HostName() {}

  /**
   * Returns the host name that the kernel stores, without querying DNS. It usually has no domain.
   */
  public static String ofKernel() {
    try {
      String name = Files.readString(Path.of("/proc/sys/kernel/hostname")).strip();
      return name.isEmpty() ? "localhost" : name;
    } catch (IOException e) {
      return "localhost";
    }
  }

  /**
   * Returns the name with its domain, as {@code hostname --fqdn} prints it, or the kernel's name if
   * it cannot be resolved. This may query DNS, so do not call it on an event loop.
   */
  public static String fullyQualified() {
    String kernelName = ofKernel();
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment hints = arena.allocate(ADDRINFO);
      hints.set(JAVA_INT, 0, AI_CANONNAME);
      MemorySegment result = arena.allocate(ADDRESS);
      int error =
          Calls.GETADDRINFO.call(
              Sys.CallState.in(arena),
              address(arena.allocateFrom(kernelName)),
              0,
              address(hints),
              address(result));
      if (error != 0) {
        return kernelName;
      }
      MemorySegment first = result.get(ADDRESS, 0).reinterpret(ADDRINFO.byteSize());
      MemorySegment name = first.get(ADDRESS, ADDRINFO.byteOffset(groupElement("ai_canonname")));
      String full =
          name.address() == 0 ? kernelName : name.reinterpret(MAX_NAME_BYTES).getString(0);
      int _ = Calls.FREEADDRINFO.call(Sys.CallState.in(arena), first.address());
      return full;
    }
  }

  /**
   * A holder class, so that these functions are linked only when {@link #fullyQualified} is first
   * called.
   */
  private static final class Calls {
    static final CFunction GETADDRINFO = Sys.bind("getaddrinfo");
    static final CFunction FREEADDRINFO = Sys.bind("freeaddrinfo");
  }
}
