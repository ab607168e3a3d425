/** Settings of the whole director: {@code global_defs}, the HTTP API and connection sync. */
@NullMarked
package dev.sluice.config.model.global;

import org.jspecify.annotations.NullMarked;
