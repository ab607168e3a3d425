/** The messages between directors: bytes to values and back, nothing else. */
@NullMarked
package dev.sluice.sync.codec;

import org.jspecify.annotations.NullMarked;
