package dev.sluice.linux;

import java.lang.foreign.MemorySegment;

/**
 * A C function whose arguments are numbers and addresses, seven at most. Give memory by {@link
 * Sys#address}, and mind what {@link Sys} says of how long it lives.
 *
 * @param code where the function lies
 */
public record CFunction(MemorySegment code) {
  /** Calls it; its result is an {@code int}, or a {@code ssize_t} of less than two gigabytes. */
  public int call(Sys.CallState errno) {
    return (int) Sys.call(code, errno, 0, 0, 0, 0, 0, 0, 0);
  }

  /** Calls it with one argument. */
  public int call(Sys.CallState errno, long a) {
    return (int) Sys.call(code, errno, a, 0, 0, 0, 0, 0, 0);
  }

  /** Calls it with two arguments. */
  public int call(Sys.CallState errno, long a, long b) {
    return (int) Sys.call(code, errno, a, b, 0, 0, 0, 0, 0);
  }

  /** Calls it with three arguments. */
  public int call(Sys.CallState errno, long a, long b, long c) {
    return (int) Sys.call(code, errno, a, b, c, 0, 0, 0, 0);
  }

  /** Calls it with four arguments. */
  public int call(Sys.CallState errno, long a, long b, long c, long d) {
    return (int) Sys.call(code, errno, a, b, c, d, 0, 0, 0);
  }

  /** Calls it with five arguments. */
  public int call(Sys.CallState errno, long a, long b, long c, long d, long e) {
    return (int) Sys.call(code, errno, a, b, c, d, e, 0, 0);
  }

  /** Calls it with six arguments. */
  public int call(Sys.CallState errno, long a, long b, long c, long d, long e, long f) {
    return (int) Sys.call(code, errno, a, b, c, d, e, f, 0);
  }

  /** Calls it with seven arguments. */
  public int call(Sys.CallState errno, long a, long b, long c, long d, long e, long f, long g) {
    return (int) Sys.call(code, errno, a, b, c, d, e, f, g);
  }

  /** Calls it with one argument; its result is a pointer. */
  public long pointer(Sys.CallState errno, long a) {
    return Sys.call(code, errno, a, 0, 0, 0, 0, 0, 0);
  }

  /** Calls it with two arguments; its result is a pointer. */
  public long pointer(Sys.CallState errno, long a, long b) {
    return Sys.call(code, errno, a, b, 0, 0, 0, 0, 0);
  }

  /** Calls it with three arguments; its result is a pointer. */
  public long pointer(Sys.CallState errno, long a, long b, long c) {
    return Sys.call(code, errno, a, b, c, 0, 0, 0, 0);
  }

  /** Calls it with six arguments; its result is a pointer. */
  public long pointer(Sys.CallState errno, long a, long b, long c, long d, long e, long f) {
    return Sys.call(code, errno, a, b, c, d, e, f, 0);
  }
}
