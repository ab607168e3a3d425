/** The addresses that are announced to routers. */
@NullMarked
package dev.sluice.director.announce;

import org.jspecify.annotations.NullMarked;
