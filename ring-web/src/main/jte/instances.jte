@import io.ringdaemon.web.page.RingPage
@param RingPage page
!{var table = page.table(); var select = page.mayChange() && table.select();}
<section class="instances" aria-labelledby="instances-title">
<h2 id="instances-title">Instances</h2>
@if(table.search())
<form method="get" action="${page.action()}#instances-title" class="filter" role="search" aria-label="Instances">
<label for="q">Search</label>
<input id="q" name="q" value="${table.text()}" autocomplete="off" spellcheck="false">
@if(!table.zones().isEmpty())
<label for="zone">Zone</label>
<select id="zone" name="zone">
<option value="">all</option>
@for(var zone : table.zones())
<option value="${zone.value()}" selected="${zone.here()}">${zone.text()}</option>
@endfor
</select>
@endif
@for(var setting : table.hidden().entrySet())
<input type="hidden" name="${setting.getKey()}" value="${setting.getValue()}">
@endfor
<button>Search</button>
<a href="${page.action()}">Clear filters</a>
</form>
@endif
<div data-key="instances">
@if(table.search())
<ul class="chips">
@for(var chip : table.chips())
<li><a class="chip ${chip.style()}" href="${chip.href()}#instances-title" aria-current="${chip.here() ? "true" : null}">${chip.text()}</a></li>
@endfor
</ul>
@endif
@if(table.rows().isEmpty())
<p>${table.total() == 0 ? "No instances yet." : "No matching instances."}</p>
@else
<%-- Of its own: Enter on a checkbox presses the first button of the form around the table. --%>
<form method="post" action="${page.action() + page.filters()}" id="forget-one">
<input type="hidden" name="expect" value="down">
<input type="hidden" name="from" value="page">
</form>
<form method="post" action="${page.action()}">
<input type="hidden" name="from" value="page">
<table class="short">
<thead><tr>
@if(select)<th scope="col" class="pick"><input type="checkbox" data-all="select" aria-label="Select all shown" hidden><span class="vh">Select</span></th>@endif
@for(var column : table.columns())
<th scope="col" aria-sort="${column.sorted()}"><a href="${column.href()}#instances-title">${column.text()}@if(column.sorted() != null)<span aria-hidden="true">${"ascending".equals(column.sorted()) ? " ▲" : " ▼"}</span>@endif</a></th>
@endfor
<th scope="col"><span class="vh">Actions</span></th>
</tr></thead>
<tbody>
@for(var row : table.rows())
<tr class="${row.style()}">
@if(select)<td class="pick"><input type="checkbox" name="select" value="${row.id()}" aria-label="Select ${row.name()}"></td>@endif
<th scope="row">@if(!row.letter().isEmpty())<span class="mark ${row.colour()}" aria-hidden="true">${row.letter()}</span>@endif<span class="who"><a class="id" href="${row.href()}">${row.name()}</a>@if(row.leader()) <span class="badge lead">leader</span>@endif<span class="sub"><bdi>${row.addr()}</bdi>@if(row.self()) · this node@endif@if(row.readOnly()) · read-only@endif</span>@if(!row.labels().isEmpty())<span class="sub"><bdi>${row.labels()}</bdi></span>@endif</span></th>
@if(table.ofApplications())<td class="wide-only"><bdi>${row.host()}</bdi></td>@endif
@if(!table.zones().isEmpty())<td class="wide-only"><bdi>${row.zone()}</bdi></td>@endif
<td class="status"><span class="health ${row.style()}">${row.status()}</span>@if(!row.note().isEmpty())<span class="sub"><bdi>${row.note()}</bdi></span>@endif@if(!row.shareOfTokens().isEmpty())<span class="sub narrow-only">serves ${row.share()}, usually ${row.shareOfTokens()}</span>@endif</td>
<td class="nowrap wide-only">${table.ofApplications() ? row.age() : row.lastContact()}</td>
<td class="nowrap wide-only"><svg class="bar" width="90" height="8" aria-hidden="true"><rect class="ground" width="90" height="8" rx="4"/><rect class="${row.letter().isEmpty() ? "filled" : row.colour()}" width="${row.bar()}%" height="8" rx="4"/></svg> ${row.share()}<span class="sub">@if(!row.shareOfTokens().isEmpty())usually ${row.shareOfTokens()} · @endif${row.tokens()}</span></td>
@if(!page.mayChange() || !row.down())
<td class="do wide-only"><a class="more" href="${row.href()}" aria-label="More about ${row.name()}">⋯</a></td>
@elseif(page.asksBeforeForgetting().test(row.id()))
<td class="do own-line"><a class="button danger small" href="${row.confirm()}">Forget…<span class="vh"> ${row.name()}</span></a></td>
@else
<td class="do own-line"><button class="danger small" form="forget-one" name="forget" value="${row.id()}">Forget<span class="vh"> ${row.name()}</span></button></td>
@endif
</tr>
@endfor
</tbody>
</table>
@if(page.mayChange() && table.rows().stream().anyMatch(it -> it.down()))<p class="sub">Forget removes an instance from the ring on every node. If its host returns, it joins again.</p>@endif
@if(select)<p><button name="ask" value="selected">Forget selected…</button></p>@endif
</form>
@if(table.found() > table.rows().size())
<nav class="pages" aria-label="Pages of instances">
@if(!table.before().isEmpty())<a rel="prev" href="${table.before()}#instances-title">‹ Previous</a>@endif
<span>${table.range()}</span>
@if(!table.after().isEmpty())<a rel="next" href="${table.after()}#instances-title">Next ›</a>@endif
</nav>
@endif
@endif
</div>
</section>
