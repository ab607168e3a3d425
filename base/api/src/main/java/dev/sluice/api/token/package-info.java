/** Tokens by which programs show the daemon that they may ask by HTTP. */
@NullMarked
package dev.sluice.api.token;

import org.jspecify.annotations.NullMarked;
