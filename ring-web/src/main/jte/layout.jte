@import gg.jte.Content
@import io.ringdaemon.web.page.Frame
@import io.ringdaemon.web.page.Outcome
@import java.util.Optional
@param Frame frame
@param Optional<Outcome> outcome = java.util.Optional.empty()
@param Content content
<!DOCTYPE html>
<html lang="en">
<head>
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta name="color-scheme" content="light dark">
<title>${frame.title()}</title>
<link rel="icon" href="${frame.assets().href("icon.svg")}">
<link rel="stylesheet" href="${frame.assets().href("style.css")}">
<script src="${frame.assets().href("live.js")}" type="module"></script>
</head>
<body data-watch="${frame.watch()}" data-mark="${frame.mark()}">
<a class="skip" href="#main">Skip to content</a>
<header>
<p class="home"><b>ring-daemon</b> on <bdi>${frame.node()}</bdi></p>
<p class="live" id="live">As of ${frame.now().clock()} UTC@if(frame.refreshSeconds() > 0)<noscript>. Reload <a href="${frame.reload()}">now</a> or <a href="${frame.reloadOften()}">every ${frame.refreshSeconds()} s</a></noscript>@endif</p>
<nav aria-label="Pages" id="menu">
@for(var link : frame.links())
<a href="${link.href()}" aria-current="${link.here() ? "page" : null}"><bdi>${link.text()}</bdi>@if(!link.alarm().isEmpty()) <span class="badge ${link.style()}">${link.alarm()}</span>@endif</a>
@endfor
</nav>
@if(frame.visitor().maySignIn())<a class="sign-in" href="${"/sign-in"}" title="Enter an operator's token as the password, with any user name.">Sign in</a>@endif
</header>
<div class="messages">
<div id="outcome">@if(outcome.isPresent())@template.outcome(outcome = outcome.get(), close = frame.reload())@endif</div>
<p class="stale" id="stale" role="alert" hidden></p>
</div>
<main id="main">
${content}
</main>
<footer>
<p id="footer">View of <bdi><b>${frame.node()}</b></bdi> at <time datetime="${frame.now().machine()}">${frame.now().utc()}</time>. ring-daemon ${frame.release()}.@if(!frame.visitor().account().isEmpty()) Signed in as <bdi>${frame.visitor().account()}</bdi>.@endif <a href="${"/README.md"}">Documentation</a></p>
</footer>
</body>
</html>
