package dev.sluice.linux;

import java.lang.foreign.MemorySegment;

/**
 * A callable C function with up to seven integer or pointer arguments, obtained from {@link
 * Sys#bind}. Every call leaves errno in the {@link Sys.CallState} that the caller passes. Pass
 * memory with {@link Sys#address}; {@link Sys} explains how long that memory must stay alive.
 *
 * @param code the address of the function
 */
public record CFunction(String name, MemorySegment code) {
  /**
   * Calls the function without arguments. The {@code call} methods are for functions that return an
   * {@code int}, or a {@code ssize_t} of less than two gigabytes.
   */
  public int call(Sys.CallState errno) {
    return (int) Sys.call(this, errno, 0, 0, 0, 0, 0, 0, 0);
  }

  public int call(Sys.CallState errno, long a) {
    return (int) Sys.call(this, errno, a, 0, 0, 0, 0, 0, 0);
  }

  public int call(Sys.CallState errno, long a, long b) {
    return (int) Sys.call(this, errno, a, b, 0, 0, 0, 0, 0);
  }

  public int call(Sys.CallState errno, long a, long b, long c) {
    return (int) Sys.call(this, errno, a, b, c, 0, 0, 0, 0);
  }

  public int call(Sys.CallState errno, long a, long b, long c, long d) {
    return (int) Sys.call(this, errno, a, b, c, d, 0, 0, 0);
  }

  public int call(Sys.CallState errno, long a, long b, long c, long d, long e) {
    return (int) Sys.call(this, errno, a, b, c, d, e, 0, 0);
  }

  public int call(Sys.CallState errno, long a, long b, long c, long d, long e, long f) {
    return (int) Sys.call(this, errno, a, b, c, d, e, f, 0);
  }

  public int call(Sys.CallState errno, long a, long b, long c, long d, long e, long f, long g) {
    return (int) Sys.call(this, errno, a, b, c, d, e, f, g);
  }

  /** Calls a function that returns a pointer, and returns all 64 bits of the result. */
  public long pointer(Sys.CallState errno, long a) {
    return Sys.call(this, errno, a, 0, 0, 0, 0, 0, 0);
  }

  public long pointer(Sys.CallState errno, long a, long b) {
    return Sys.call(this, errno, a, b, 0, 0, 0, 0, 0);
  }

  public long pointer(Sys.CallState errno, long a, long b, long c) {
    return Sys.call(this, errno, a, b, c, 0, 0, 0, 0);
  }

  public long pointer(Sys.CallState errno, long a, long b, long c, long d, long e, long f) {
    return Sys.call(this, errno, a, b, c, d, e, f, 0);
  }
}
