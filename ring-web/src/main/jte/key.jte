@import io.ringdaemon.web.page.KeyPage
@param KeyPage page
@template.layout(frame = page.frame(), content = @`
<h1><bdi>${page.name()}</bdi>@if(page.deleted()) <span class="badge">deleted</span>@endif</h1>
<dl class="facts" data-key="facts">
@for(var fact : page.facts())
<div><dt>${fact.name()}</dt><dd><bdi>${fact.value()}</bdi></dd></div>
@endfor
</dl>
<section aria-labelledby="changes-title" data-key="changes">
<h2 id="changes-title">Recent changes</h2>
@if(page.changes().isEmpty())
<p>No recent changes from other nodes. This node's own changes aren't listed.</p>
@else
<ol class="events">
@for(var change : page.changes())
<li><time datetime="${change.at().machine()}" title="${change.at().utc()}">${change.at().clock()}</time> <a href="${change.href()}">${change.kind()}</a> <span>from <b><bdi>${change.peer()}</bdi></b>, ${change.bytes()} bytes</span></li>
@endfor
</ol>
@endif
@if(!page.ring().isEmpty())<p>See also: <a href="${page.ring()}#events-title">events of the ring</a></p>@endif
</section>
<section aria-labelledby="value-title" data-key="value">
<h2 id="value-title">Value</h2>
<pre class="text" tabindex="0" role="region" aria-label="Decoded value">${page.value()}</pre>
@if(page.cut() > 0)<p>${page.cut()} more characters not shown.</p>@endif
<p><a href="${page.plain()}">View as plain text</a>@if(!page.deleted() && page.frame().visitor().mayChange()) · <a href="${page.deletion()}">Delete this key…</a>@endif</p>
</section>
`)
