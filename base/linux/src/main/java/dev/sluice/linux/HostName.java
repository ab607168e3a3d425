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

/** The name of this machine. */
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

  private static final int LONGEST = 1025; // NI_MAXHOST

  private HostName() {}

  /** The kernel's name for it, without asking a name server; mostly without a domain. */
  public static String ofKernel() {
    try {
      String name = Files.readString(Path.of("/proc/sys/kernel/hostname")).strip();
      return name.isEmpty() ? "localhost" : name;
    } catch (IOException e) {
      return "localhost";
    }
  }

  /**
   * With its domain, as {@code hostname --fqdn} says it; the kernel's name where nobody knows more.
   * Asks name servers: not for a loop.
   */
  public static String full() {
    String own = ofKernel();
    try (Arena arena = Arena.ofConfined()) {
      MemorySegment hints = arena.allocate(ADDRINFO);
      hints.set(JAVA_INT, 0, AI_CANONNAME);
      MemorySegment result = arena.allocate(ADDRESS);
      int error =
          Calls.GETADDRINFO.call(
              Sys.CallState.in(arena),
              address(arena.allocateFrom(own)),
              0,
              address(hints),
              address(result));
      if (error != 0) {
        return own;
      }
      MemorySegment first = result.get(ADDRESS, 0).reinterpret(ADDRINFO.byteSize());
      MemorySegment name = first.get(ADDRESS, ADDRINFO.byteOffset(groupElement("ai_canonname")));
      String full = name.address() == 0 ? own : name.reinterpret(LONGEST).getString(0);
      int _ = Calls.FREEADDRINFO.call(Sys.CallState.in(arena), first.address());
      return full;
    }
  }

  /** Linked when {@link #full} is called first. */
  private static final class Calls {
    static final CFunction GETADDRINFO = Sys.bind("getaddrinfo");
    static final CFunction FREEADDRINFO = Sys.bind("freeaddrinfo");
  }
}
