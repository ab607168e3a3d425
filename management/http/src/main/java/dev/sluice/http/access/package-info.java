/** Who may ask for what: rules without a socket. */
@NullMarked
package dev.sluice.http.access;

import org.jspecify.annotations.NullMarked;
