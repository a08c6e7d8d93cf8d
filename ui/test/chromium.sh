#!/usr/bin/env bash
# Starts Debian's Chromium, or the one that CHROMIUM names, without the pages that it preloads for each address bar. They cost more
# than the page under test. A second --disable-features would replace the list of Playwright, so that list is extended.
unused=WebUIOmniboxPopup,WebUIOmniboxAimPopup,PreloadTopChromeWebUI,SpareRendererForSitePerProcess
exec "${CHROMIUM:-/usr/bin/chromium}" "${@/#--disable-features=/--disable-features=$unused,}"
