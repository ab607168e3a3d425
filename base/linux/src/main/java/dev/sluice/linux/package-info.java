/**
 * Typed Java wrappers for Linux system calls, and small utilities that the other modules share,
 * such as address formatting and error messages. {@link dev.sluice.linux.Sys} binds the C functions
 * through the JDK's foreign function API.
 *
 * <p>A call that can fail throws {@link dev.sluice.linux.SyscallException}. Where failure is a
 * normal result, as with EAGAIN, it returns {@code -errno} instead.
 */
@NullMarked
package dev.sluice.linux;

import org.jspecify.annotations.NullMarked;
