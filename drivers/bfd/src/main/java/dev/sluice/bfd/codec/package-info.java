/** BFD control packets: bytes to values and back, nothing else. */
@NullMarked
package dev.sluice.bfd.codec;

import org.jspecify.annotations.NullMarked;
