/**
 * Encodes, decodes and authenticates BFD control packets (RFC 5880 4 and 6.7). The classes work on
 * memory buffers, and use no sockets or clocks.
 */
@NullMarked
package dev.sluice.bfd.codec;

import org.jspecify.annotations.NullMarked;
